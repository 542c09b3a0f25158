namespace Orleans.Doozer.Client.Tests.Jobs;

/// <summary>Virtual time: what happens, one thing after another, the same for the same seed.</summary>
internal sealed class ModelWorld(int seed, DateTimeOffset start)
{
    private readonly PriorityQueue<Action, (DateTimeOffset, int)> _events = new();
    private int _order;

    public Random Random { get; } = new(seed);

    public DateTimeOffset Now { get; private set; } = start;

    public void At(DateTimeOffset when, Action action) => _events.Enqueue(action, (when < Now ? Now : when, _order++));

    public void After(TimeSpan delay, Action action) => At(Now + delay, action);

    /// <summary>A time up to the longest, short ones more often.</summary>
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

/// <summary>The files of jobs, and the leases of their claims, as the store keeps them.</summary>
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

    /// <summary>Nobody reaches it before that.</summary>
    public DateTimeOffset AwayUntil { get; private set; }

    public bool IsAway => world.Now < AwayUntil;

    /// <summary>Whether some requests are carried out and never answered.</summary>
    public bool LosesAnswers { get; init; }

    public int Refused { get; private set; }

    public long RevisionOf(string path) => _files.TryGetValue(path, out var file) ? file.Revision : 0;

    public JobState? Read(string name) => _files.TryGetValue(JobFiles.StateOf(name), out var file) ? JobState.Parse(file.Content) : null;

    public bool IsHeld(string claim, int lease) => _files.TryGetValue(claim, out var file) && file.Lease == lease;

    /// <summary>The revision of the change; null when it was refused.</summary>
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
        Prolong(lease, isNew: true);
        Set(JobFiles.ClaimOf(step.Name), [], lease);
        return (Set(JobFiles.StateOf(step.Name), step.State.Format()), lease);
    }

    public long End(string name, JobState state)
    {
        Set(JobFiles.StateOf(name), state.Format());
        return Delete(JobFiles.ClaimOf(name));
    }

    public bool Prolong(int lease, bool isNew = false)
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

    public void GoAway(TimeSpan time)
    {
        AwayUntil = world.Now + time;
        world.At(AwayUntil, () =>
        {
            // A new leader gives each lease its full time again.
            _leases.Keys.ToList().ForEach(lease => Prolong(lease));
            Changed();
        });
    }

    private void Expire(int lease, DateTimeOffset end)
    {
        if (!IsAway && _leases.TryGetValue(lease, out var last) && last == end)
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

/// <summary>The clocks of one machine: its date may be wrong, and both run a little too fast or too slow.</summary>
internal sealed class ModelClock(ModelWorld world, TimeSpan ahead, double rate) : TimeProvider
{
    private readonly DateTimeOffset _start = world.Now;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => (long)((world.Now - _start).Ticks * rate);

    public override DateTimeOffset GetUtcNow() => world.Now + ahead + ((world.Now - _start) * (rate - 1));

    /// <summary>How long a time of this clock takes.</summary>
    public TimeSpan Real(TimeSpan time) => time / rate;
}
