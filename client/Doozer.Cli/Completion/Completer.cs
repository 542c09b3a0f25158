using System.CommandLine;
using System.Text;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;

namespace Doozer.Cli.Completion;

/// <summary>Prints the candidates for the last word of a partial command line, one per line. The shell scripts call it.</summary>
internal static class Completer
{
    /// <summary>The hidden command.</summary>
    internal const string CommandName = "__complete";

    /// <summary>The environment variable with the command line up to the cursor.</summary>
    internal const string LineVariable = "DOOZER_COMPLETE_LINE";

    internal static async Task<int> RunAsync(CliConsole console, IReadOnlyList<Verb> verbs, CancellationToken cancellationToken)
    {
        var output = new OutputWriter(console.Output);
        if (Split(console.Variable(LineVariable) ?? "") is [_, .. var before, var current])
        {
            foreach (string candidate in await FindAsync(verbs, before, current, console, cancellationToken))
            {
                output.Write(candidate.StartsWith(current, StringComparison.Ordinal) ? $"{candidate}\n" : "");
            }
        }

        await output.FlushAsync(cancellationToken);
        return ExitCode.Success;
    }

    private static async Task<IEnumerable<string>> FindAsync(
        IReadOnlyList<Verb> verbs, string[] before, string current, CliConsole console, CancellationToken cancellationToken)
    {
        if (before.Contains("--"))
        {
            return [];
        }

        var tree = new CommandTree(console, verbs);
        ParseResult parsed = tree.Parse(before);
        Verb? verb = tree.FindVerb(parsed);
        Options options = tree.GlobalOptions;
        List<Option> known = [.. options.All, .. verb?.CreateOptions() ?? []];
        Option? pending = known.Find(option =>
            option.Arity.MaximumNumberOfValues > 0 && option.Aliases.Prepend(option.Name).Contains(before.LastOrDefault()));
        bool isFirstArgument = parsed.CommandResult.Tokens.All(token => FreeText.IsOption(token.Value));
        if (pending is null && current.StartsWith('-'))
        {
            return known.SelectMany(option => option.Aliases.Prepend(option.Name)).Where(IsDocumented);
        }

        bool isPath = pending is null
            ? isFirstArgument && verb is not null
                && (verb.Arguments.Contains("path", StringComparison.Ordinal) || verb.Arguments == "<glob>")
            : verb?.FindOption(pending.Name) is { IsPath: true };
        if (isPath)
        {
            IEnumerable<string> cluster = new[] { options.Uri, options.BootUri, options.Store }.SelectMany(option =>
                (parsed.GetResult(option)?.Tokens ?? []).SelectMany(token => new[] { option.Name, token.Value }));
            return await ListAsync(cluster, current[..(current.LastIndexOf('/') + 1)], console, cancellationToken);
        }

        if (pending is not null)
        {
            return verb?.FindOption(pending.Name)?.Choices ?? [];
        }

        if (verb is null)
        {
            return verbs.Select(verb => verb.Name);
        }

        return isFirstArgument ? verb.Choices : [];

        static bool IsDocumented(string name) => name is ['-', _] or ['-', '-', ..];
    }

    /// <summary>Runs <c>doozer ls</c>. A failure only means no candidates: an error message would garble the prompt.</summary>
    private static async Task<IEnumerable<string>> ListAsync(
        IEnumerable<string> cluster, string directory, CliConsole console, CancellationToken cancellationToken)
    {
        directory = directory.Length == 0 ? DoozerPath.Root : directory;
        using var names = new MemoryStream();
        await Program.RunAsync(
            [.. cluster, "-t", "1s", "ls", directory], console with { Output = names, Error = Stream.Null }, cancellationToken);

        // The shell inserts a candidate unquoted, so only valid paths are offered.
        return Encoding.UTF8.GetString(names.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(name => directory + name).Where(path => DoozerPath.IsValid(path.TrimEnd('/')));
    }

    /// <summary>
    /// Splits at unquoted white space and removes quotes. The last word is the one at the cursor, and may be empty.
    /// </summary>
    /// <remarks>
    /// System.CommandLine's completions split the line themselves and know only double quotes, so they misread -a 'doozer:?...'.
    /// </remarks>
    private static string[] Split(string line)
    {
        List<string> words = [];
        var word = new StringBuilder();
        char? quote = null;
        bool isInWord = false;
        foreach (char character in line)
        {
            bool isSeparator = quote is null && char.IsWhiteSpace(character);
            if (isSeparator && isInWord)
            {
                words.Add(word.ToString());
                word.Clear();
            }
            else if (character == quote || (quote is null && character is '\'' or '"'))
            {
                quote = quote is null ? character : null;
            }
            else if (!isSeparator)
            {
                word.Append(character);
            }

            isInWord = !isSeparator;
        }

        return [.. words, word.ToString()];
    }
}
