namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>The names of what is measured, with the unit.</summary>
internal static class Measures
{
    public const string NullCalls = "null calls at 256 clients, ops/s";
    public const string LinearizableReads = "linearizable reads at 256 clients, ops/s";
    public const string LinearizableReadsP99 = "linearizable reads at 256 clients, p99 ms";
    public const string LocalReads = "local reads at 256 clients, ops/s";
    public const string GapKilled = "leader killed: no write for ms";
    public const string GapFrozen = "leader frozen: no write for ms";
    public const string LastWatcher = "one write seen by 10,000 watches, ms";
    public const string WritesWithoutIdleWatches = "writes without idle watches, ops/s";
    public const string WritesWithIdleWatches = "writes beside 100,000 idle watches, ops/s";
    public const string WritesAtFewKeys = "writes at 1,000 keys, ops/s";
    public const string WritesAtManyKeys = "writes at 1,000,000 keys, ops/s";
    public const string MemoryPerKey = "memory per key, bytes";

    public const string Handover = "one lock for 16 clients: from holder to holder, ms";

    public const string RestProcessor = "at rest: processor time of a node, ms/s";
    public const string RestMemory = "at rest: memory of a node, MiB";
    public const string RestResidentMemory = "at rest: the same with all that it shares, MiB";
    public const string RestWriteP50 = "at rest: a write each 100 ms, p50 ms";
    public const string RestWriteP90 = "at rest: a write each 100 ms, p90 ms";
    public const string RareWriteP50 = "at rest: a write each 770 ms, p50 ms";
    public const string RareWriteP90 = "at rest: a write each 770 ms, p90 ms";
    public const string FirstWritesP50 = "first 4 s: writes at 1 clients, p50 ms";
    public const string FirstWrites = "first 8 s: writes at 256 clients, ops/s";

    /// <summary>Locks that are taken and let go per second, each client its own.</summary>
    public static string Locks(int clients) => $"locks at {clients} clients, ops/s";

    /// <summary>Writes per second at so many clients.</summary>
    public static string Writes(int clients) => $"writes at {clients} clients, ops/s";

    /// <summary>Their median latency.</summary>
    public static string WritesP50(int clients) => $"writes at {clients} clients, p50 ms";

    /// <summary>Their 99th percentile.</summary>
    public static string WritesP99(int clients) => $"writes at {clients} clients, p99 ms";
}
