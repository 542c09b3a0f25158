namespace Doozer.Cli.Bench;

/// <summary>Extends <see cref="LoadSettings"/> for the watch workloads. The names match etcd's benchmark tool.</summary>
internal sealed record WatchSettings
{
    /// <summary>The defaults of the watch-latency workload.</summary>
    public static WatchSettings ForLatency { get; } = new() { WatchesPerStream = 10, PutTotal = 100, PutRate = 10 };

    public int Streams { get; init; } = 10;

    public int WatchesPerStream { get; init; } = 100;

    /// <summary>The number of files that the watches are spread over.</summary>
    public int WatchedKeyTotal { get; init; } = 1;

    public int PutTotal { get; init; } = 1000;

    /// <summary>Writes per second; 0 is no limit.</summary>
    public double PutRate { get; init; } = 100;

    /// <summary>Whether the first connection, which writes, has no watches.</summary>
    public bool SeparateWriter { get; init; }

    public int Watches => Streams * WatchesPerStream;
}
