using System.CommandLine;
using System.Globalization;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.CommandLine;

/// <summary>The global options, which are accepted before and after any verb.</summary>
internal sealed class Options
{
    private const int RepeatsMax = 100;

    internal Option<string?> Uri { get; } = Value("-a");

    internal Option<string?> BootUri { get; } = Value("-b");

    internal Option<string?> Store { get; } = Value("--store");

    internal Option<string?> Revision { get; } = Value("-r");

    internal Option<string?> Timeout { get; } = Value("-t", "--timeout");

    internal Option<bool> Help { get; } = Flag("-h", "-help", "--help");

    internal Option<bool> Version { get; } = Flag("-v", "-version", "--version");

    internal IEnumerable<Option> All => [Uri, BootUri, Store, Revision, Timeout, Help, Version];

    /// <summary>Reads the values, falling back to the environment and defaults. An invalid value is a usage error.</summary>
    internal OptionValues Read(ParseResult parsed, CliConsole console, string verb) => new(
        NotEmpty(parsed.GetValue(Uri)) ?? NotEmpty(console.Variable("DOOZER_URI")) ?? DoozerUri.Default,
        NotEmpty(parsed.GetValue(BootUri)) ?? NotEmpty(console.Variable("DOOZER_BOOT_URI")),
        parsed.GetValue(Revision) is { } revision ? ParseRevision(revision, verb) : DoozerRevision.Current,
        parsed.GetValue(Timeout) is { } timeout ? VerbOption.ParseDuration(Timeout.Name, timeout, verb) : TimeSpan.Zero)
    {
        Store = parsed.GetValue(Store) is { } store ? ParseStore(store, verb) : null,
        HasTimeout = parsed.GetValue(Timeout) is not null,
        HasUri = NotEmpty(parsed.GetValue(Uri)) is not null,
        HasBootUri = NotEmpty(parsed.GetValue(BootUri)) is not null,
    };

    internal static long ParseRevision(string text, string verb) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long revision)
            ? revision
            : throw new UsageException($"bad revision \"{text}\": give a whole number", verb);

    // An empty name, as from an unset shell variable, must not select the default store.
    private static string ParseStore(string text, string verb)
    {
        if (DoozerPath.FindBadCharacter(text, DoozerPath.IsNameCharacter) is { } bad)
        {
            throw new UsageException($"bad store \"{text}\": it contains {bad}, but {DoozerPath.NameRule}", verb);
        }

        return text.Length > 0 ? text : throw new UsageException("bad store \"\": give a name, or omit --store", verb);
    }

    // If an option is repeated, the last value wins, as in Go.
    internal static Option<string?> Value(string name, params string[] aliases) => new(name, aliases)
    {
        Recursive = true,
        Arity = new ArgumentArity(1, RepeatsMax),
        CustomParser = result => result.Tokens.Count == 0 ? null : result.Tokens[^1].Value,
    };

    internal static Option<string[]> Values(string name) => new(name)
    {
        Recursive = true,
        Arity = new ArgumentArity(1, RepeatsMax),
    };

    internal static Option<bool> Flag(string name, params string[] aliases) => new(name, aliases)
    {
        Recursive = true,
        Arity = ArgumentArity.Zero,
    };

    private static string? NotEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;
}

/// <summary>The parsed values of the global options.</summary>
internal sealed record OptionValues(string Uri, string? BootUri, long Revision, TimeSpan Timeout)
{
    /// <summary>The store to use; null for the one that the port serves by default.</summary>
    internal string? Store { get; init; }

    /// <summary>The start of a suggested command, which must use the same cluster and store as this one.</summary>
    internal string Program => CommandHint.ProgramOf(this);

    /// <summary>Distinguishes <c>-a</c> from the variable and the default.</summary>
    internal bool HasUri { get; init; }

    /// <summary>Distinguishes <c>-b</c> from the variable.</summary>
    internal bool HasBootUri { get; init; }

    /// <summary>Distinguishes a timeout of 0 from no timeout.</summary>
    internal bool HasTimeout { get; init; }
}
