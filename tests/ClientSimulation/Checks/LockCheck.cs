namespace Orleans.Doozer.ClientSimulation;

/// <summary>A lock handle that the application has not disposed of.</summary>
internal sealed record Holder(
    Machine Machine, IDoozerLock Lock, string Path, int Places, bool IsShared, string? LeaderFile = null)
{
    public string Entry { get; } = DoozerWrite.AppendedPath(IsShared ? $"{Path}/{LockFile.Shared}" : Path, Lock.Token);

    /// <summary>Whether the holder relies on the lock. As documented, a paused process cannot detect that it lost it.</summary>
    public bool IsLive => Machine.IsAwake && !Lock.Lost.IsCancellationRequested;

    public override string ToString() => $"{Machine.Name} with {Entry}";
}

/// <summary>
/// No lock has more holders than it allows, each holder has its entry, and in the end each entry has its holder.
/// </summary>
internal sealed class LockCheck(World world)
{
    /// <summary>The file that holders write through their lock. Its value is the writer's entry.</summary>
    public const string Guarded = "/guarded";

    private static readonly TimeSpan LongestLease = TimeSpan.FromSeconds(20);
    private static readonly Glob[] Entries = [Glob.Parse("/lock/**"), Glob.Parse("/semaphore/**"), Glob.Parse("/leader/**")];
    private readonly List<Holder> _holders = [];
    private readonly HashSet<string> _broken = [];
    private readonly HashSet<string> _endedLeases = [];
    private readonly GrantCheck _grants = new(world);
    private readonly Dictionary<string, TimeSpan> _deletedAt = [];

    /// <summary>
    /// An operator deletes an entry. Its holder may then rely on the lock for as long as on an unrenewed lease.
    /// </summary>
    public void Breaks(string entry) => _broken.Add(entry);

    /// <summary>An operator deletes a lease's file, which breaks all of its entries.</summary>
    public void EndsLease(string path) => _endedLeases.Add(path);

    public void Changed(DoozerEvent change)
    {
        if (change.Kind == DoozerEventKind.Delete)
        {
            _deletedAt.TryAdd(change.Path, world.Now);
            Audit();
        }
        else if (change.Path == Guarded && _deletedAt.ContainsKey(change.Text))
        {
            Fail($"a write through {change.Text} was accepted after that entry was deleted");
        }
    }

    public void Acquired(Holder holder)
    {
        world.Note($"acquired: {holder}");
        world.Count("locks");
        if (_deletedAt.TryGetValue(holder.Entry, out var deletedAt))
        {
            _grants.GrantedAfterDeletion(holder, deletedAt);
        }

        _holders.Add(holder);
        Audit();
    }

    public void Released(Holder holder)
    {
        world.Note($"released: {holder}");
        _holders.Remove(holder);
    }

    public void Audit()
    {
        foreach (var holder in _holders.Where(Counts))
        {
            var rivals = _holders.FindAll(other => Counts(other) && other.Path == holder.Path);
            if (!holder.IsShared && rivals.Count > holder.Places)
            {
                Fail($"{holder.Path} has too many holders: {string.Join(", ", rivals)}");
            }

            if (!world.Log.State.Stat(holder.Entry).IsFile)
            {
                Fail($"{holder} has lost its entry, but Lost is not canceled");
            }
        }
    }

    /// <summary>Called once no contended acquisition is under way, so that no entry belongs to a waiter.</summary>
    public string? FindPending() => Entries.SelectMany(glob => world.Log.State.Walk(glob))
        .Where(file => !_holders.Exists(holder => holder.IsLive && (holder.Entry == file.Path || holder.LeaderFile == file.Path)))
        .Select(file => $"{file.Path} ({file.Text}) has neither a live handle nor a waiter").FirstOrDefault();

    /// <summary>The client keeps held locks in a static table, which would keep every finished run in memory.</summary>
    public void ReleaseAll() => _holders.ToList().ForEach(holder => _ = holder.Lock.DisposeAsync().AsTask());

    private void Fail(string violation) => world.Fail(nameof(LockCheck), violation);

    private bool Counts(Holder holder) => holder.IsLive && !WasRecentlyBroken(holder);

    private bool WasRecentlyBroken(Holder holder)
    {
        var entry = holder.Entry;
        var isBroken = _broken.Contains(entry) || _endedLeases.Contains(holder.Lock.Lease.Path);
        if (!isBroken || world.Log.State.Stat(entry).IsFile)
        {
            return false;
        }

        // The state already includes the whole batch whose changes are being reported, so the deletion may not be recorded yet.
        var deletedAt = _deletedAt.GetValueOrDefault(entry, world.Now);
        return world.Now - deletedAt < LongestLease;
    }
}
