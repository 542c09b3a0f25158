namespace Doozer.Cli.Completion;

/// <summary>
/// The completion scripts. Each passes the command line up to the cursor to <see cref="Completer"/> in an environment variable,
/// where no shell evaluates or requotes it. Without candidates, the shell completes local files.
/// </summary>
internal static class ShellScripts
{
    // Bash replaces only the text after the last ':' or '=', so the rest of the word is cut from each candidate.
    // It passes the command word unexpanded, which may be an alias, a function or a variable.
    private const string Bash = $$"""
        _doozer() {
            local line=${COMP_LINE:0:COMP_POINT} program=${1/#\~/$HOME} candidate
            if (( BASH_VERSINFO[0] > 3 )) && [[ ${BASH_ALIASES[$1]-} ]]; then
                line=${BASH_ALIASES[$1]}${line#*"$1"}
                program=${BASH_ALIASES[$1]%% *}
            fi
            type -P "$program" >/dev/null || program=doozer
            local word=${line##*[[:space:]\"\']}
            local typed=${word%"$2"}
            COMPREPLY=()
            while IFS= read -r candidate; do
                COMPREPLY+=("${candidate#"$typed"}")
            done < <({{Completer.LineVariable}}=$line "$program" {{Completer.CommandName}} 2>/dev/null)
            if [[ ${COMPREPLY[0]-} == */ ]]; then
                compopt -o nospace 2>/dev/null
            fi
        }
        complete -o default -F _doozer doozer

        """;

    // Installed in fpath, the whole script is the function that the first Tab calls.
    private const string Zsh = $$"""
        #compdef doozer
        _doozer() {
            local -a candidates
            local line="${words[1,CURRENT-1]} $PREFIX"
            candidates=(${(f)"$({{Completer.LineVariable}}=$line ${(Q)words[1]} {{Completer.CommandName}} 2>/dev/null)"})
            if (( ! $#candidates )); then
                _files
                return
            fi
            local result=1
            compadd -S '' -- ${(M)candidates:#*/} && result=0
            compadd -- ${candidates:#*/} && result=0
            return result
        }
        if [[ ${funcstack[1]-} == _doozer ]]; then
            _doozer "$@"
        else
            compdef _doozer doozer
        fi

        """;

    private const string PowerShell = $$"""
        Register-ArgumentCompleter -Native -CommandName doozer, doozer.exe -ScriptBlock {
            param($wordToComplete, $commandAst, $cursorPosition)
            $length = $cursorPosition - $commandAst.Extent.StartOffset
            $env:{{Completer.LineVariable}} = $commandAst.Extent.Text.PadRight($length).Substring(0, $length)
            try {
                & $commandAst.GetCommandName() {{Completer.CommandName}} 2>$null | ForEach-Object {
                    [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_)
                }
            }
            finally {
                $env:{{Completer.LineVariable}} = $null
            }
        }

        """;

    internal static IReadOnlyDictionary<string, string> ByShell { get; } =
        new Dictionary<string, string> { ["bash"] = Bash, ["zsh"] = Zsh, ["powershell"] = PowerShell };
}
