using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Delivers the periodic ticks of a node's quiet stores from shared timers, so that they also share their heartbeat calls. Ticks
/// that are due within a quarter of their period form a group, which fires when its last tick is due. The group's stores then
/// set their next ticks together, so a store is delayed only when groups merge.
/// </summary>
/// <param name="time">The node's clock.</param>
/// <param name="times">Specifies the periods.</param>
/// <param name="run">Runs the ticks of one group.</param>
internal sealed class SharedTicks(TimeProvider time, ConsensusTimes times, Action<Action> run)
{
    // Timers use a coarser clock than replicas do. A leader that ticks too early would send its heartbeat later, and alone.
    private const long MarginMs = 4;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, Group> _newest = [];
    private readonly Dictionary<ReplicaClock, Group> _groupOf = [];

    /// <summary>Replaces a clock's tick, or only cancels it if the delay is no period but a deadline, which is exact.</summary>
    /// <returns>Whether the tick is scheduled.</returns>
    public bool TrySet(ReplicaClock clock, long delayMs)
    {
        lock (_lock)
        {
            if (_groupOf.Remove(clock, out var previous))
            {
                previous.Clocks.Remove(clock);
            }

            if (delayMs != times.HeartbeatMs && delayMs != times.RestMs)
            {
                return false;
            }

            if (!_newest.TryGetValue(delayMs, out var group) || time.GetElapsedTime(group.Opened).TotalMilliseconds > delayMs / 4)
            {
                group = new(time, delayMs, Fire);
                _newest[delayMs] = group;
            }

            _groupOf[clock] = group;
            group.Clocks.Add(clock);
            group.Timer.Change(TimeSpan.FromMilliseconds(delayMs + MarginMs), Timeout.InfiniteTimeSpan);
            return true;
        }
    }

    private void Fire(Group group)
    {
        List<ReplicaClock> due;
        lock (_lock)
        {
            if (_newest.GetValueOrDefault(group.PeriodMs) == group)
            {
                _newest.Remove(group.PeriodMs);
            }

            due = [.. group.Clocks];
            due.ForEach(clock => _groupOf.Remove(clock));
            group.Clocks.Clear();
            group.Timer.Dispose();
        }

        run(() => due.ForEach(clock => clock.Tick()));
    }

    private sealed class Group
    {
        public Group(TimeProvider time, long periodMs, Action<Group> fire)
        {
            PeriodMs = periodMs;
            Opened = time.GetTimestamp();
            Timer = time.CreateTimer(_ => fire(this), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public long PeriodMs { get; }

        public long Opened { get; }

        public ITimer Timer { get; }

        public HashSet<ReplicaClock> Clocks { get; } = [];
    }
}
