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
        var options = new Options();
        List<Option> known = [.. options.All];
        List<string> cluster = [];
        Verb? verb = null;
        Option? pending = null;
        int position = 0;
        foreach (string word in before)
        {
            if (word == "--")
            {
                return [];
            }

            string name = word.Split(FreeText.Separators)[0];
            Option? option = pending ?? known.Find(option => option.Name == name || option.Aliases.Contains(name));
            if (option == options.Uri || option == options.BootUri || option == options.Store)
            {
                cluster.Add(word);
            }

            pending = pending is null && name == word && option is { Arity.MaximumNumberOfValues: > 0 } ? option : null;
            if (option is not null || FreeText.IsOption(word))
            {
                continue;
            }

            if (verb is not null)
            {
                position++;
                continue;
            }

            verb = verbs.FirstOrDefault(verb => verb.Name == word);
            known.AddRange(verb?.CreateOptions() ?? []);
        }

        if (pending is null && current.StartsWith('-'))
        {
            return known.SelectMany(option => option.Aliases.Prepend(option.Name)).Where(IsDocumented);
        }

        bool isPath = pending is null
            ? position == 0 && verb is not null
                && (verb.Arguments.Contains("path", StringComparison.Ordinal) || verb.Arguments == "<glob>")
            : verb?.FindOption(pending.Name) is { IsPath: true };
        if (isPath)
        {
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

        return position == 0 ? verb.Choices : [];

        static bool IsDocumented(string name) => name is ['-', _] or ['-', '-', ..];
    }

    /// <summary>Runs <c>doozer ls</c>. A failure only means no candidates: an error message would garble the prompt.</summary>
    private static async Task<IEnumerable<string>> ListAsync(
        List<string> cluster, string directory, CliConsole console, CancellationToken cancellationToken)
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
