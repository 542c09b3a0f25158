namespace Orleans.Doozer.SystemTests.Startup;

/// <summary>What happens to a data directory before the start.</summary>
internal enum DiskChange
{
    None,
    Restore,
    Recover,
    Damage,
    JoinMarker,
    ReleasedMarker,
}

/// <summary>The other node on the node list.</summary>
internal enum PeerKind
{
    /// <summary>There is no node list.</summary>
    None,
    Down,

    /// <summary>It has no cluster, and would support a bootstrap.</summary>
    Empty,

    /// <summary>It serves the cluster of the first case.</summary>
    Member,

    /// <summary>It was recovered from that cluster.</summary>
    Successor,

    /// <summary>It is a successor that starts once the node serves.</summary>
    LateSuccessor,
}

/// <summary>The outcome of a start, and a text in the node's log or error.</summary>
internal sealed record StartResult(string Outcome, string Log = "", int? ExitCode = null)
{
    public const string ServesNewStore = "serves a new store";
    public const string ServesData = "serves the data";
    public const string Waits = "waits";

    /// <summary>Describes a failure, which is an exception in a silo and an exit code in doozerd.</summary>
    public static StartResult Fails<TException>(int exitCode, string log) => new(typeof(TException).Name, log, exitCode);

    public string OutcomeIn(HostKind host) => host == HostKind.Doozerd && ExitCode is { } code ? $"exit {code}" : Outcome;
}

/// <summary>A row of <see cref="StartupTableTests"/>.</summary>
internal sealed record StartCase(string Name, StartResult Result)
{
    /// <summary>Gets the earlier case whose directory is copied, or null for an empty directory.</summary>
    public string? From { get; init; }

    public DiskChange Change { get; init; }

    public PeerKind Peer { get; init; }

    public string? StrayVariable { get; init; }

    public bool ReplacesDamaged { get; init; }

    public StartResult? Doozerd { get; init; }

    public StartResult? Individual { get; init; }

    public StartResult ResultIn(HostKind host) => host switch
    {
        HostKind.Doozerd => Doozerd ?? Result,
        HostKind.IndividualCalls => Individual ?? Result,
        _ => Result,
    };
}
