namespace Orleans.Doozer;

/// <summary>Decides which channels to probe, and when. It reads their health, and does no I/O.</summary>
/// <param name="search">Supplies the spare keys to try.</param>
/// <param name="createdAt">The timestamp from which the first routine probe counts.</param>
/// <param name="time">Converts timestamps to durations.</param>
internal sealed class ProbePlanner(KeySearch search, long createdAt, TimeProvider time)
{
    /// <summary>The duration of an exclusion, the timeout of a probe, and the interval of routine probes.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>The time after which a probe is overdue, and the minimum interval between a channel's probes.</summary>
    public static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(500);

    private long _routineAt = createdAt;

    /// <summary>Returns the channels to probe now, and marks their probes as running.</summary>
    public List<ChannelState> Take(ChannelState[] direct, List<ChannelState> relays, int spareKeys, long now)
    {
        if (direct.Length == 1 && spareKeys == 0)
        {
            // Without a choice of channels, no result would matter.
            return [];
        }

        if (HasElapsed(Period, _routineAt, now))
        {
            // One answer lists all nodes, so it reveals a node that has returned.
            _routineAt = now;
            direct.MinBy(channel => channel.Probes.StartedAt)!.Probes.Request(ProbeDepth.Route);
        }

        var probes = direct.Where(channel => IsDue(channel, now)).ToList();
        if (spareKeys > 0)
        {
            probes.AddRange(relays.Where(relay => IsRelayDue(direct, relay, now)));
            probes.AddRange(search.TakeCandidates(direct, relays, spareKeys, now));
        }

        probes.ForEach(channel => channel.Probes.Start(now));
        return probes;
    }

    private bool IsDue(ChannelState channel, long now)
    {
        // Orleans logs each call that it cannot deliver, so a long outage must not cause many probes.
        if (channel.IsUnresponsive || channel.Health.State == HealthState.Isolated)
        {
            return HasRested(channel, Period, now);
        }

        var isExclusionOver = channel.Health.State == HealthState.Recovering && HasElapsed(Period, channel.Health.FailedAt, now);
        return HasRested(channel, Gap, now)
            && (!channel.IsServing || isExclusionOver || channel.Probes.Requested != ProbeDepth.None);
    }

    /// <summary>Probes a relay only while calls need it, or to learn whether a search for its node can succeed.</summary>
    private bool IsRelayDue(ChannelState[] direct, ChannelState relay, long now)
    {
        if (Array.TrueForAll(direct, channel => channel.IsUnresponsive || channel.Health.IsExcluded))
        {
            return IsDue(relay, now);
        }

        return HasRested(relay, Period, now) && search.IsDue(direct, relay.Node!, now);
    }

    private bool HasRested(ChannelState channel, TimeSpan interval, long now) =>
        channel.Probes.Running == ProbeDepth.None && HasElapsed(interval, channel.Probes.StartedAt, now);

    private bool HasElapsed(TimeSpan duration, long since, long now) => time.GetElapsedTime(since, now) >= duration;
}
