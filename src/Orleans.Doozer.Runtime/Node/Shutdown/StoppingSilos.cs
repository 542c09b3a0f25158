using System.Collections.Concurrent;

namespace Orleans.Doozer.Runtime.Shutdown;

/// <summary>
/// Records the routing silos that report that they are stopping. Orleans lists a silo as active until its services and stop
/// hooks have ended, and a routing silo has no grain that a node could ask.
/// </summary>
internal sealed class StoppingSilos(IClusterMembershipService membership, TimeProvider time)
{
    private readonly ConcurrentDictionary<SiloAddress, long> _reportedAt = [];

    /// <summary>Records a report, unless its address is not that of a member.</summary>
    public void Add(string address)
    {
        foreach (var expired in _reportedAt.Where(report => !IsRecent(report.Value)))
        {
            _reportedAt.TryRemove(expired);
        }

        if (membership.CurrentSnapshot.Members.Keys.FirstOrDefault(member => member.ToParsableString() == address) is { } silo)
        {
            _reportedAt[silo] = time.GetTimestamp();
        }
    }

    public bool Contains(SiloAddress silo) => _reportedAt.TryGetValue(silo, out var reported) && IsRecent(reported);

    private bool IsRecent(long reported) => time.GetElapsedTime(reported) < ShutdownSchedule.ReportLifetime;
}
