using Doozer.Cli.CommandLine;
using Doozer.Cli.Completion;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer completion</c></summary>
internal sealed class CompletionCommand : Verb
{
    internal override string Name => "completion";

    internal override string Arguments => "<shell>";

    internal override string Summary => "print a tab completion script for bash, zsh or powershell";

    internal override IEnumerable<string> Choices => ShellScripts.ByShell.Keys;

    internal override string Details => """
        Prints a script that completes commands, options, and paths in the cluster. To
        enable it, add one line to the startup file of your shell:

          ~/.bashrc  eval "$(doozer completion bash)"
          ~/.zshrc   eval "$(doozer completion zsh)"          (after compinit)
          $PROFILE   doozer completion powershell | Out-String | Invoke-Expression

        Paths come from the cluster that -a or DOOZER_URI specifies. If it does not answer
        within a second, no paths are offered.

        """;

    internal override Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string script = ShellScripts.ByShell.GetValueOrDefault(context.Path)
            ?? throw new UsageException(
                $"{Name}: unknown shell \"{context.Path}\": use one of {string.Join(", ", Choices)}", Name);

        // A checkout on Windows may have CRLF in its string literals, which bash and zsh reject.
        context.Output.Write(script.ReplaceLineEndings("\n"));
        return Task.FromResult(ExitCode.Success);
    }
}
