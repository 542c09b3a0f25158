namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>The system that holds an application's membership, grain state and reminders.</summary>
internal enum ProviderSystem
{
    /// <summary>One server that syncs every write.</summary>
    Redis,

    /// <summary>A primary and two replicas. The primary and one replica must sync each state write.</summary>
    Redis3,

    /// <summary>A primary and two standbys, one of which must sync each write.</summary>
    Postgres,

    /// <summary>Three separate nodes.</summary>
    Doozerd,

    /// <summary>A node in each silo.</summary>
    Embedded,

    /// <summary>Three NATS servers with three replicas of each event. Only streams use them, and the silos embed the rest.</summary>
    JetStream,
}
