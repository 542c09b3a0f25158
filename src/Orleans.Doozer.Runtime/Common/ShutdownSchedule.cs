namespace Orleans.Doozer.Runtime;

/// <summary>
/// The time limits of a node's stop. An instance has those of <see cref="NodeStages.GrainDrain"/>, measured from the start of
/// that stage. They assume that other silos that are stopping have this silo's shutdown timeout.
/// </summary>
/// <param name="Alone">How long the stage may take if no other silo is stopping.</param>
/// <param name="Hooks">How long this silo accepts the grain calls of the others' services and stop hooks.</param>
/// <param name="Grains">How long this silo votes for the others' grains, including that time.</param>
internal sealed record ShutdownSchedule(TimeSpan Alone, TimeSpan Hooks, TimeSpan Grains)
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

    /// <summary>Gets how long this silo's grains stay active for the others' stop hooks.</summary>
    public TimeSpan Delay => Min(new(Alone.Ticks / 2), Hooks);

    /// <summary>Computes the limits.</summary>
    /// <param name="timeout">The host's shutdown timeout.</param>
    /// <param name="elapsed">The part of it that has passed.</param>
    /// <param name="handover">The part of that time which the handover of votes has used.</param>
    public static ShutdownSchedule Of(TimeSpan timeout, TimeSpan elapsed, TimeSpan handover)
    {
        if (timeout == Timeout.InfiniteTimeSpan)
        {
            return Of(LongTimeout, TimeSpan.Zero, handover);
        }

        // A peer deactivates its grains after at most three quarters of the timeout: its services may take one half, and its
        // hooks take half of the rest. The last tenth is kept for this silo's own stop.
        return new(
            Alone: GrainDrainTimeout - Min(handover, HandoverTimeout),
            Hooks: ShutdownClock.FindHookLimit(timeout, elapsed),
            Grains: timeout - elapsed - (timeout / 10));
    }

    /// <summary>Returns the time that remains if another silo is stopping too, or null if the stage keeps its deadline.</summary>
    public TimeSpan? FindExtension(TimeSpan elapsed) => Grains > Alone && Grains > elapsed ? Grains - elapsed : null;

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => new(Math.Min(first.Ticks, second.Ticks));
}
