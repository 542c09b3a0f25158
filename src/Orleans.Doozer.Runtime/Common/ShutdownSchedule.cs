namespace Orleans.Doozer.Runtime;

/// <summary>
/// The time limits of a node's stop. An instance has those of <see cref="NodeStages.GrainDrain"/>, measured from the start of
/// that stage. They assume that other silos that are stopping have this silo's shutdown timeout.
/// </summary>
/// <param name="Hooks">How long this silo accepts the grain calls of the others' services and stop hooks.</param>
/// <param name="Grains">How long this silo votes for the others' grains, including that time.</param>
internal sealed record ShutdownSchedule(TimeSpan Hooks, TimeSpan Grains)
{
    /// <summary>The limit of <see cref="NodeStages.Handover"/>.</summary>
    public static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The limit of <see cref="NodeStages.Handover"/> and <see cref="NodeStages.GrainDrain"/> together, unless another silo is
    /// stopping too. The rest of the shutdown must fit into the 30 s that the host and Kubernetes allow by default.
    /// </summary>
    public static readonly TimeSpan GrainDrainTimeout = TimeSpan.FromSeconds(20);

    /// <summary>How long a stopping leader waits for its successor.</summary>
    public static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(1);

    /// <summary>How often a stopping node checks whether it still has to wait.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);

    /// <summary>How long calls may run after the silo has left. An election takes a third of it, so none is lost.</summary>
    public static readonly TimeSpan CallDrainTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a node waits for its mark as leaving. Voters that have failed stay active for a while, but cannot record it.
    /// </summary>
    public static readonly TimeSpan OptionalMarkTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>How long the last voters wait for a silo with grains to begin stopping too.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    /// <summary>How long a routing silo's report of its stop counts. It is repeated, so it expires only after a crash.</summary>
    public static readonly TimeSpan ReportLifetime = TimeSpan.FromSeconds(5);

    /// <summary>How often a stopping silo queries its peers.</summary>
    public static readonly TimeSpan SurveyInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Replaces an infinite timeout, so that a peer that hangs cannot keep this silo running forever.</summary>
    private static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(6);

    /// <summary>Returns the limits from the host's shutdown timeout, and the part of it that has passed.</summary>
    public static ShutdownSchedule Of(TimeSpan timeout, TimeSpan elapsed)
    {
        if (timeout == Timeout.InfiniteTimeSpan)
        {
            return Of(LongTimeout, TimeSpan.Zero);
        }

        // A peer deactivates its grains after at most three quarters of the timeout: its services may take one half, and its
        // hooks take half of the rest. The last tenth is kept for this silo's own stop.
        return new(ShutdownClock.FindHookLimit(timeout, elapsed), timeout - elapsed - (timeout / 10));
    }
}
