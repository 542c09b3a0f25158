namespace Doozer.Cli.Bench;

/// <summary>The parameters of a workload. The names and most defaults match etcd's benchmark tool.</summary>
internal sealed record LoadSettings
{
    public WireProtocol Protocol { get; init; } = WireProtocol.Orleans;

    /// <summary>The number of requests in flight.</summary>
    public int Clients { get; init; } = 1;

    /// <summary>The number of connections that the clients share.</summary>
    public int Connections { get; init; } = 1;

    /// <summary>The number of requests, unless <see cref="Duration"/> is set.</summary>
    public long Total { get; init; } = 10_000;

    /// <summary>How long to run; null to send <see cref="Total"/> requests.</summary>
    public TimeSpan? Duration { get; init; }

    /// <summary>How long the workload runs before the measurement starts.</summary>
    public TimeSpan WarmUp { get; init; } = TimeSpan.FromSeconds(3);

    public int KeySize { get; init; } = 8;

    public int ValueSize { get; init; } = 8;

    /// <summary>Requests per second; 0 is unlimited.</summary>
    public double Rate { get; init; }

    public long KeySpaceSize { get; init; } = 1;

    public bool SequentialKeys { get; init; }
}

/// <summary>The protocol that a workload uses.</summary>
internal enum WireProtocol
{
    Orleans,
    Tcp,

    /// <summary>The .NET client over its TCP transport.</summary>
    Port,
}
