namespace Orleans.Doozer.Client.Tests.Jobs;

/// <summary>Runs events sequentially in virtual time, deterministically for a given seed.</summary>
internal sealed class ModelWorld(int seed, DateTimeOffset start)
{
    private readonly PriorityQueue<Action, (DateTimeOffset, int)> _events = new();
    private int _order;

    public Random Random { get; } = new(seed);

    public DateTimeOffset Now { get; private set; } = start;

    public void At(DateTimeOffset when, Action action) => _events.Enqueue(action, (when < Now ? Now : when, _order++));

    public void After(TimeSpan delay, Action action) => At(Now + delay, action);

    /// <summary>Returns a random duration up to the maximum, biased toward short ones.</summary>
    public TimeSpan Draw(TimeSpan longest) => longest * (Random.NextDouble() * Random.NextDouble());

    public void RunUntil(DateTimeOffset end)
    {
        while (_events.TryPeek(out _, out var next) && next.Item1 <= end)
        {
            var action = _events.Dequeue();
            Now = next.Item1;
            action();
        }

        Now = end;
    }
}

/// <summary>Models the store's job files and the leases of their claims.</summary>
internal sealed class ModelStore(ModelWorld world)
{
    public static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(10);
    private readonly Dictionary<string, (byte[] Content, long Revision, int Lease)> _files = [];
    private readonly Dictionary<int, DateTimeOffset> _leases = [];
    private long _revision;
    private int _lastLease;

    /// <summary>All changes since the beginning.</summary>
    public List<(string Path, byte[]? Content, long Revision)> Log { get; } = [];

    public Action Changed { get; set; } = () => { };

    /// <summary>The store is unreachable until this time.</summary>
    public DateTimeOffset UnreachableUntil { get; private set; }

    public bool IsUnreachable => world.Now < UnreachableUntil;

    /// <summary>Whether some requests are applied but never answered.</summary>
    public bool LosesAnswers { get; init; }

    public int Refused { get; private set; }

    public long RevisionOf(string path) => _files.TryGetValue(path, out var file) ? file.Revision : 0;

    public JobState? Read(string name) => _files.TryGetValue(JobFiles.StateOf(name), out var file) ? JobState.Parse(file.Content) : null;

    public bool IsHeld(string claim, int lease) => _files.TryGetValue(claim, out var file) && file.Lease == lease;

    /// <summary>Saves the state and returns the revision of the change, or null if it was rejected.</summary>
    public long? Save(JobStep.Save step) =>
        RevisionOf(JobFiles.StateOf(step.Name)) == step.Revision ? Set(JobFiles.StateOf(step.Name), step.State.Format()) : null;

    public (long Revision, int Lease)? Claim(JobStep.Run step)
    {
        if (RevisionOf(JobFiles.StateOf(step.Name)) != step.Revision || RevisionOf(JobFiles.ClaimOf(step.Name)) != 0)
        {
            Refused++;
            return null;
        }

        var lease = ++_lastLease;
        RenewLease(lease, isNew: true);
        Set(JobFiles.ClaimOf(step.Name), [], lease);
        return (Set(JobFiles.StateOf(step.Name), step.State.Format()), lease);
    }

    public long End(string name, JobState state)
    {
        Set(JobFiles.StateOf(name), state.Format());
        return Delete(JobFiles.ClaimOf(name));
    }

    public bool RenewLease(int lease, bool isNew = false)
    {
        if (!isNew && !_leases.ContainsKey(lease))
        {
            return false;
        }

        var end = world.Now + LeaseTime;
        _leases[lease] = end;
        world.At(end, () => Expire(lease, end));
        return true;
    }

    public void EndLease(int lease)
    {
        _leases.Remove(lease);
        foreach (var path in _files.Where(file => file.Value.Lease == lease).Select(file => file.Key).ToList())
        {
            Delete(path);
        }
    }

    public void BeginOutage(TimeSpan time)
    {
        UnreachableUntil = world.Now + time;
        world.At(UnreachableUntil, () =>
        {
            // A new leader resets each lease to its full TTL.
            _leases.Keys.ToList().ForEach(lease => RenewLease(lease));
            Changed();
        });
    }

    private void Expire(int lease, DateTimeOffset end)
    {
        if (!IsUnreachable && _leases.TryGetValue(lease, out var last) && last == end)
        {
            EndLease(lease);
        }
    }

    private long Set(string path, byte[] content, int lease = 0)
    {
        _files[path] = (content, ++_revision, lease);
        Log.Add((path, content, _revision));
        Changed();
        return _revision;
    }

    private long Delete(string path)
    {
        _files.Remove(path);
        Log.Add((path, null, ++_revision));
        Changed();
        return _revision;
    }
}

/// <summary>The clocks of one machine. The wall clock may be offset, and both clocks drift.</summary>
internal sealed class ModelClock(ModelWorld world, TimeSpan ahead, double rate) : TimeProvider
{
    private readonly DateTimeOffset _start = world.Now;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => (long)((world.Now - _start).Ticks * rate);

    public override DateTimeOffset GetUtcNow() => world.Now + ahead + ((world.Now - _start) * (rate - 1));

    /// <summary>Converts a duration on this clock to simulation time.</summary>
    public TimeSpan Real(TimeSpan time) => time / rate;
}
