using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Server;

/// <summary>
/// The inputs of a <see cref="NodeRun"/>, including each difference between the hosts. The <see cref="NodeSettings"/> of the
/// ports are separate, because an embedded silo's can depend on its open directory.
/// </summary>
/// <param name="DataDirectory">The data directory, or null for an in-memory node.</param>
/// <param name="Logging">Configures the logging of a listener.</param>
/// <param name="Warn">Reports a problem to the operator.</param>
internal sealed record NodePlan(string? DataDirectory, Action<ILoggingBuilder> Logging, Action<string> Warn)
{
    /// <summary>Gets the register addresses on the node list, without the node's own.</summary>
    public IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>Gets the cluster's name, or null if the host knows it only once the journal is open.</summary>
    public string? ClusterName { get; init; }

    /// <inheritdoc cref="Clustering.RegisterHost.Doubts"/>
    public IReadOnlyList<string> Doubts { get; init; } = [];

    public bool ReplacesDamaged { get; init; }

    public bool Restores { get; init; }

    /// <summary>Gets whether an empty node with doubts may still join a cluster. An embedded silo may, as released.</summary>
    public bool JoinsDespiteDoubts { get; init; }

    /// <summary>Gets whether a marker without a cluster ID is ignored. A refused restore can leave one in a silo.</summary>
    public bool IgnoresMarkerWithoutId { get; init; }

    /// <summary>Gets whether the host has opened the web UI before the run. In doozerd, it outlives a restart.</summary>
    public bool IsWebUiOpen { get; init; }

    /// <summary>Gets the log of the ports, the security warnings and a conflict. doozerd prints those itself.</summary>
    public Action<NodeEvent, string> Announce { get; init; } = (_, _) => { };

    /// <summary>Gets the function that returns the host's own notices for the operator.</summary>
    public Func<IEnumerable<string>> Notices { get; init; } = () => [];

    /// <summary>Gets the function that adds the host's remedy to the name of a port and the failure to bind it.</summary>
    public required Func<string, string, Exception> CreateListenError { get; init; }
}

/// <summary>The event IDs of an embedded node's log.</summary>
internal enum NodeEvent
{
    Warning = 1,
    WebOpened,
    Listening,
    Stopping,
}
