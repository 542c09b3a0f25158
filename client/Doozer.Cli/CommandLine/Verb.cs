using System.CommandLine;

namespace Doozer.Cli.CommandLine;

/// <summary>One command of <c>doozer</c>.</summary>
internal abstract class Verb
{
    internal abstract string Name { get; }

    /// <summary>The arguments as the help shows them; empty for none.</summary>
    internal virtual string Arguments => "";

    /// <summary>One line for the overview.</summary>
    internal abstract string Summary { get; }

    /// <summary>The page that <c>doozer help</c> prints.</summary>
    internal abstract string Details { get; }

    /// <summary>What other tools call this command. Typing one of these names suggests this command.</summary>
    internal virtual IEnumerable<string> Synonyms => [];

    /// <summary>The values of the first argument, for completion. By default they come from <see cref="Arguments"/>.</summary>
    internal virtual IEnumerable<string> Choices =>
        Arguments.Split(' ')[0] is ['[', .. var words] && !words.EndsWith(']') && words[0] != '-' ? words.Split('|') : [];

    internal virtual int ArgumentsMin => Arguments.Count(character => character == '<');

    internal virtual int ArgumentsMax => Arguments.Count(character => character == '<');

    /// <summary>
    /// The zero-based index of the free-text argument, or null. That argument is taken literally even if it looks like an option,
    /// and is never echoed.
    /// </summary>
    internal virtual int? FreeTextIndex => null;

    /// <summary>Whether the verb runs another program, which follows "--".</summary>
    internal virtual bool TakesCommand => false;

    /// <summary>Whether the verb reads a file from standard input, which a usage error then shows.</summary>
    internal virtual bool TakesInputFile => false;

    /// <summary>Whether the verb applies -t itself, as its help describes. Otherwise, -t covers all of its requests.</summary>
    internal virtual bool HandlesTimeout => false;

    /// <summary>The options that this verb accepts in addition to the global ones.</summary>
    internal virtual IEnumerable<VerbOption> OwnOptions => [];

    /// <summary>Creates the parser's symbols for <see cref="OwnOptions"/>.</summary>
    internal IEnumerable<Option> CreateOptions() => OwnOptions.Select(option => option.CreateSymbol());

    internal VerbOption? FindOption(string name) => OwnOptions.FirstOrDefault(option => option.Name == name);

    internal string Usage => Arguments.Length == 0 ? Name : $"{Name} {Arguments}";

    internal abstract Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken);
}
