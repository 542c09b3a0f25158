using System.Net;

namespace Orleans.Doozer.SystemTests.Drills;

internal enum Role
{
    Storage,
    Routing,

    /// <summary>A client of the application's Orleans cluster.</summary>
    OrleansClient,

    /// <summary>A process that only knows the store's URI.</summary>
    Client,
}

/// <summary>The loads that run inside a process of the application.</summary>
[Flags]
internal enum Loads
{
    Calls = 1,
    Grains = 2,
    Lock = 4,
    Jobs = 8,
    Neighbor = 16,
    Watch = 32,
    Streams = 64,
    Billing = 128,
}

/// <summary>The settings of one process, for every host. A null leaves the host's default.</summary>
internal sealed record NodePlan
{
    public const string DefaultStore = "default";
    public const string SecondStore = "prices";

    public string Name { get; init; } = "";

    public Role Role { get; init; }

    public Hosts Hosts { get; init; }

    public string Host { get; init; } = "127.0.0.1";

    /// <summary>Gets the client port. The other ports have the usual offsets from it.</summary>
    public int Port { get; init; }

    /// <summary>Gets the client addresses of the storage nodes.</summary>
    public string[] Peers { get; init; } = [];

    /// <summary>Gets the directory that stands for the machine's disk.</summary>
    public string Home { get; init; } = "";

    public string[] OtherStores { get; init; } = [];

    public int? Voters { get; init; }

    public int? FirstVoters { get; init; }

    public int? VoterTimeoutSeconds { get; init; }

    public int? ElectionTimeoutMs { get; init; }

    public int? ConnectTimeoutSeconds { get; init; }

    public int? History { get; init; }

    public long? MaxStoreBytes { get; init; }

    public string? Zone { get; init; }

    public bool ReplacesDamaged { get; init; }

    public bool IsInMemory { get; init; }

    public bool HasWeb { get; init; }

    /// <summary>Gets the URI of the cluster that stores the membership table, or null for the membership register.</summary>
    public string? Table { get; init; }

    /// <summary>Gets the URI of the cluster that stores stream events, or null for the embedded store.</summary>
    public string? StreamCluster { get; init; }

    /// <summary>Gets the directory of the membership register, or null to keep it with the store.</summary>
    public string? RegisterData { get; init; }

    /// <summary>Gets the port of the <see cref="OrderRoutes"/>.</summary>
    public int? HttpPort { get; init; }

    public Loads Loads { get; init; }

    /// <summary>Gets the names of all processes that run the <see cref="CallLoad"/>.</summary>
    public string[] Callers { get; init; } = [];

    public bool IsTcp { get; init; }

    /// <summary>Gets whether the <see cref="BillingLoad"/> saves and publishes an order separately, which can lose it.</summary>
    public bool UsesTwoCalls { get; init; }

    public int LeaseSeconds { get; init; } = 10;

    public int Jobs { get; init; } = 1;

    public string Cron { get; init; } = "* * * * * *";

    public int Seed { get; init; }

    internal bool IsDoozerd => Role == Role.Storage && Hosts.HasFlag(Hosts.Doozerd);

    internal string Address => $"{Host}:{Port}";

    internal string Web => $"{Host}:{Port + 5_000}";

    internal string Data => Path.Combine(Home, "doozer");

    internal string Uri => "doozer:?" + string.Join('&', Peers.Select(peer => $"ca={peer}"));

    public static string RegisterOf(string address)
    {
        var client = IPEndPoint.Parse(address);
        return $"{client.Address}:{client.Port + 15_000}";
    }
}
