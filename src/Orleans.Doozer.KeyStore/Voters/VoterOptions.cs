using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>Options for how a leader manages the voters of its store.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VoterOptions
{
    /// <summary>
    /// Gets the odd number of CAL slots that the leader creates automatically. It also fills any further slots that an operator
    /// creates. With 0, only the operator changes the voters. The default is 3.
    /// </summary>
    public int Count { get; init; } = 3;

    /// <summary>
    /// Gets how long a voter may be unresponsive before it loses its vote. With 0, only a new node at its address replaces it,
    /// and a stopping node hands over only an in-memory vote. The default is 60,000.
    /// </summary>
    public long SilenceMs { get; init; } = 60_000;

    /// <summary>
    /// Gets how long a non-voter may be unresponsive before its files under <c>/ctl/node</c> are deleted, or 0 for no limit.
    /// The default is 600,000.
    /// </summary>
    public long DeregisterMs { get; init; } = 600_000;

    /// <summary>
    /// Gets how long a node must be continuously responsive and caught up before it gets a vote. A node that lost its vote
    /// under the same leader must wait <see cref="SilenceMs"/>, so that a flapping node does not churn the voters. The default
    /// is 1,000.
    /// </summary>
    public long SteadyMs { get; init; } = 1_000;

    /// <summary>
    /// Gets the expected number of initial voters. If it is above 1, the sole voter of a store without client writes rejects
    /// them for its first <see cref="InitialWaitMs"/> as leader, because its disk is the only copy until the others join. The
    /// default is 1.
    /// </summary>
    public int InitialCount { get; init; } = 1;

    /// <summary>Gets how long a sole voter waits for the initial voters, which may never join. The default is 10,000.</summary>
    public long InitialWaitMs { get; init; } = 10_000;

    /// <summary>Gets the placement toward which the leader rebalances its store. With null, the default, it moves a vote only to
    /// improve the spread across zones and hosts, and never transfers leadership.</summary>
    public ClusterPlacement? Placement { get; init; }

    /// <summary>Gets the name of this store in <see cref="Placement"/>.</summary>
    public string Store { get; init; } = "";

    /// <summary>Gets how long a voter must answer without a pause before it is offered leadership. A node that has just started
    /// is slow, and may be in a crash loop.</summary>
    public long SuccessorSteadyMs => 5 * SteadyMs;

    /// <summary>
    /// Determines whether a value of <see cref="SilenceMs"/> is long enough for an interval between heartbeats. Otherwise,
    /// healthy nodes look unresponsive before each heartbeat, so they lose their votes or never get one.
    /// </summary>
    public static bool IsLongEnough(double silenceMs, long intervalMs) => silenceMs == 0 || silenceMs >= 1.5 * intervalMs;
}
