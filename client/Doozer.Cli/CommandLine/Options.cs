using System.CommandLine;
using System.Globalization;
using Doozer.Cli.Bench;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.CommandLine;

/// <summary>The command-line options. The global ones are accepted before and after any verb.</summary>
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

    /// <summary>This option and the following ones are accepted only by the verbs that list them.</summary>
    internal Option<bool> Json { get; } = Flag("--json");

    internal Option<bool> Force { get; } = Flag("--force");

    internal Option<string?> Slot { get; } = Value("--slot");

    internal Option<string?> LeaseTime { get; } = Value("--lease");

    internal Option<string?> LeaderValue { get; } = Value("--value");

    internal Option<string?> Zone { get; } = Value("--zone");

    internal Option<bool> Watch { get; } = Flag("--watch");

    internal Option<bool> Wait { get; } = Flag("--wait");

    internal Option<bool> AllStores { get; } = Flag("--all");

    internal Option<string?> Keep { get; } = Value("--keep");

    internal Option<string?> To { get; } = Value("--to");

    internal Option<string?> Days { get; } = Value("--days");

    internal Option<string?> Size { get; } = Value("--size");

    internal Option<string?> Total { get; } = Value("--total");

    internal Option<bool> Overwrite { get; } = Flag("--overwrite");

    internal Option<bool> DryRun { get; } = Flag("--dry-run");

    internal Option<string?> Prefix { get; } = Value("--prefix");

    internal Option<string?> Format { get; } = Value("--format");

    internal Option<string?> Label { get; } = Value("--label");

    internal Option<bool> Prune { get; } = Flag("--prune");

    internal Option<bool> Recursive { get; } = Flag("--recursive");

    internal Option<bool> Long { get; } = Flag("--long");

    internal Option<string[]> Reads { get; } = Values("--read");

    internal Option<string[]> Writes { get; } = Values("--write");

    internal Option<string[]> Services { get; } = Values("--for");

    internal Option<bool> Operates { get; } = Flag("--operate");

    internal Option<string?> Quota { get; } = Value("--quota");

    internal Option<string?> Rate { get; } = Value("--rate");

    internal BenchOptions Bench { get; } = new();

    /// <summary>The global options.</summary>
    internal IEnumerable<Option> All => [Uri, BootUri, Store, Revision, Timeout, Help, Version];

    /// <summary>Reads the values, falling back to the environment and defaults. An invalid value is a usage error.</summary>
    internal OptionValues Read(ParseResult parsed, CliConsole console, string verb) => new(
        NotEmpty(parsed.GetValue(Uri)) ?? NotEmpty(console.Variable("DOOZER_URI")) ?? DoozerUri.Default,
        NotEmpty(parsed.GetValue(BootUri)) ?? NotEmpty(console.Variable("DOOZER_BOOT_URI")),
        parsed.GetValue(Revision) is { } revision ? ParseRevision(revision, verb) : DoozerRevision.Current,
        parsed.GetValue(Timeout) is { } timeout ? GoDuration.Parse(timeout, verb) : TimeSpan.Zero)
    {
        Store = parsed.GetValue(Store) is { } store ? ParseStore(store, verb) : null,
        AllStores = parsed.GetValue(AllStores),
        Keep = parsed.GetValue(Keep) is { } keep ? ParseKeep(keep, verb) : null,
        To = parsed.GetValue(To),
        Days = ParseLimit(parsed, Days, verb),
        Size = ParseLimit(parsed, Size, verb),
        Total = ParseLimit(parsed, Total, verb),
        Json = parsed.GetValue(Json),
        Force = parsed.GetValue(Force),
        HasTimeout = parsed.GetValue(Timeout) is not null,
        LeaseTime = parsed.GetValue(LeaseTime) is { } lease ? GoDuration.Parse(lease, verb) : null,
        LeaderValue = parsed.GetValue(LeaderValue),
        Zone = parsed.GetValue(Zone),
        Watch = parsed.GetValue(Watch),
        Wait = parsed.GetValue(Wait),
        Overwrite = parsed.GetValue(Overwrite),
        DryRun = parsed.GetValue(DryRun),
        Prefix = parsed.GetValue(Prefix),
        Format = parsed.GetValue(Format),
        Label = parsed.GetValue(Label),
        Prune = parsed.GetValue(Prune),
        HasUri = NotEmpty(parsed.GetValue(Uri)) is not null,
        HasBootUri = NotEmpty(parsed.GetValue(BootUri)) is not null,
        Recursive = parsed.GetValue(Recursive),
        Long = parsed.GetValue(Long),
        Slot = parsed.GetValue(Slot) is { } slot ? ParseSlot(slot, verb) : null,
        Access = ServicePermissions.Add(
            new("", parsed.GetValue(Reads) ?? [], parsed.GetValue(Writes) ?? [], parsed.GetValue(Operates)),
            parsed.GetValue(Services) ?? [],
            verb),
        Limits = LimitChange.Parse(parsed.GetValue(Quota), parsed.GetValue(Rate), verb),
        Bench = verb == "bench" ? (Bench.ReadLoad(parsed), defaults => Bench.ReadWatches(parsed, defaults)) : null,
    };

    internal static long ParseRevision(string text, string verb) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long revision)
            ? revision
            : throw new UsageException($"bad revision \"{text}\": give a whole number", verb);

    // An empty name, as from an unset shell variable, must not select the default store.
    private static string ParseStore(string text, string verb) =>
        text.Length > 0 && !text.Contains('/', StringComparison.Ordinal) && DoozerPath.IsValid("/" + text)
            ? text
            : throw new UsageException($"bad store \"{ServerError.Printable(text)}\": 'doozer status' lists the stores", verb);

    private static int ParseKeep(string text, string verb) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int count) && count > 0
            ? count
            : throw new UsageException($"bad --keep \"{text}\": give the number of backups to keep, at least 1", verb);

    private static long? ParseLimit(ParseResult parsed, Option<string?> option, string verb) => parsed.GetValue(option) switch
    {
        null => null,
        var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int limit) => limit,
        var text => throw new UsageException($"bad {option.Name} \"{text}\": give a whole number without a unit", verb),
    };

    private static int ParseSlot(string text, string verb) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int slot)
            ? slot
            : throw new UsageException($"bad slot \"{text}\": give the number N of /ctl/cal/N", verb);

    // If an option is repeated, the last value wins, as in Go.
    private static Option<string?> Value(string name, params string[] aliases) => new(name, aliases)
    {
        Recursive = true,
        Arity = new ArgumentArity(1, RepeatsMax),
        CustomParser = result => result.Tokens.Count == 0 ? null : result.Tokens[^1].Value,
    };

    private static Option<string[]> Values(string name) => new(name)
    {
        Recursive = true,
        Arity = new ArgumentArity(1, RepeatsMax),
    };

    private static Option<bool> Flag(string name, params string[] aliases) => new(name, aliases)
    {
        Recursive = true,
        Arity = ArgumentArity.Zero,
    };

    private static string? NotEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;
}

/// <summary>The parsed values of the options.</summary>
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

    /// <summary>Back up every store.</summary>
    internal bool AllStores { get; init; }

    /// <summary>The number of backups to keep in a directory; null to write one named file.</summary>
    internal int? Keep { get; init; }

    /// <summary>The revision or time to roll back to.</summary>
    internal string? To { get; init; }

    /// <summary>The age limit of a versioned directory; null to keep it.</summary>
    internal long? Days { get; init; }

    /// <summary>The size limit of each child of a versioned directory, in MiB; null to keep it.</summary>
    internal long? Size { get; init; }

    /// <summary>The size limit of all versions, in MiB; null to keep it.</summary>
    internal long? Total { get; init; }

    internal bool Json { get; init; }

    internal bool Force { get; init; }

    /// <summary>Distinguishes a timeout of 0 from no timeout.</summary>
    internal bool HasTimeout { get; init; }

    /// <summary>The lease TTL for <c>lock</c>, <c>elect</c> and <c>job</c>; null for the default.</summary>
    internal TimeSpan? LeaseTime { get; init; }

    /// <summary>The value that a leader publishes; null for the default.</summary>
    internal string? LeaderValue { get; init; }

    /// <summary>The time zone of a job; null for the default.</summary>
    internal string? Zone { get; init; }

    /// <summary>Keep running and print each change.</summary>
    internal bool Watch { get; init; }

    /// <summary>Wait until the cluster tolerates the loss of a voter.</summary>
    internal bool Wait { get; init; }

    /// <summary>Replace files that exist.</summary>
    internal bool Overwrite { get; init; }

    /// <summary>Print what would happen, and change nothing.</summary>
    internal bool DryRun { get; init; }

    /// <summary>The directory to import into; null for the root.</summary>
    internal string? Prefix { get; init; }

    /// <summary>The format of the file to import; null to detect it.</summary>
    internal string? Format { get; init; }

    /// <summary>The labels to import from an Azure App Configuration export; null if the export has only one.</summary>
    internal string? Label { get; init; }

    /// <summary>Delete the files that the imported file does not have.</summary>
    internal bool Prune { get; init; }

    /// <summary>Delete a directory with everything below it.</summary>
    internal bool Recursive { get; init; }

    /// <summary>Also print the time and author of a change.</summary>
    internal bool Long { get; init; }

    /// <summary>The voter slot to use; null for any.</summary>
    internal int? Slot { get; init; }

    /// <summary>The permissions for an access token. The key is not set yet.</summary>
    internal AccessEntry Access { get; init; } = new("", [], [], false);

    /// <summary>The limits for an access token; null to keep them.</summary>
    internal LimitChange? Limits { get; init; }

    /// <summary>The settings of <c>bench</c>, and a function that applies the watch options to a workload's defaults.</summary>
    internal (LoadSettings Load, Func<WatchSettings, WatchSettings> Watches)? Bench { get; init; }
}
