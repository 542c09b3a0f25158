using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Replication;

namespace Orleans.Doozer.Runtime.Watches;

/// <summary>
/// The silo's side of one store's directory grains. It keeps their subscriptions and cursors, and passes the replica's changes to
/// the topmost watched directories. The grains do the matching.
/// </summary>
internal sealed class DirectoryTree : IDisposable
{
    /// <summary>An unused directory stays for one to two intervals, so that successive long polls share a grain.</summary>
    public static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(5);

    // Early activation speeds up a watch's first event, but an activation takes several times the memory of a watch.
    private const int EagerDirectories = 1000;

    // Unwatched directories do not count toward MaxWatchers. The tree checks for this surplus each time it has created as many
    // directories, so it holds at most twice this number beyond one for each watch.
    private const int MaxSpareDirectories = 5000;

    // A watch with its caller's request, without the glob; and a directory with its grain's activation.
    private const int WatchBytes = 2048;
    private const int GlobCharacterBytes = 8;
    private const int DirectoryBytes = 3072;
    private readonly ConcurrentDictionary<string, WatchedDirectory> _directories = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, WatchedDirectory>.AlternateLookup<ReadOnlySpan<char>> _byPrefix;
    private readonly StoreHostServices _services;
    private readonly Func<History?> _history;
    private readonly ChangeRouter _root;
    private readonly Action<PathChange> _route;
    private readonly ITimer _sweep;
    private Revision _routed;
    private int _count;
    private int _directoryCount;
    private long _created;
    private int _unreachable;
    private int _isWakeQueued;
    private volatile bool _isDisposed;

    /// <param name="store">The store's name.</param>
    /// <param name="history">Returns the replica's history, or null while the node does not serve.</param>
    /// <param name="services">The node's services.</param>
    public DirectoryTree(string store, Func<History?> history, StoreHostServices services)
    {
        (Store, _history, _services) = (store, history, services);
        _byPrefix = _directories.GetAlternateLookup<ReadOnlySpan<char>>();
        _root = new(this, "");
        _route = _root.Route;
        _sweep = services.Time.CreateTimer(_ => Sweep(), null, SweepInterval, SweepInterval);
    }

    public string Store { get; }

    // The spare directories take at most a quarter of the watches' memory.
    private int SpareDirectories => (int)Math.Clamp(Memory.Limit / 8 / DirectoryBytes, 1, MaxSpareDirectories);

    private MemoryAccount Memory => _services.Memory.Watches;

    /// <summary>Gets the number of subscriptions.</summary>
    public int Count => Volatile.Read(ref _count);

    public CoverageWatermark Coverage { get; } = new();

    public History? History => _history();

    public IDirectoryGrains? Grains => _services.Directories;

    public TimeProvider Time => _services.Time;

    public ILogger Logger => _services.Logger;

    public bool IsDisposed => _isDisposed;

    /// <summary>Queues newly applied changes for their directories. It runs in the step and waits for no grain.</summary>
    public void RouteAppliedChanges()
    {
        if (History is not { Head: var head } history)
        {
            return;
        }

        // This thread writes the head and then reads the subscriptions. Subscribe adds a subscription and then reads the head.
        // With a barrier in both, either the change is routed to the new subscription, or the watch finds it in the history.
        Interlocked.MemoryBarrier();
        while (_routed < head)
        {
            _routed = Count == 0 ? head : _root.Replay(history, _routed.Next, head, _route);
        }

        Coverage.Routed(_routed);
        _root.Flush();
        if (Volatile.Read(ref _unreachable) > 0)
        {
            WakeAll();
        }
    }

    /// <summary>Subscribes to the changes that match a glob, from a revision on.</summary>
    /// <exception cref="DoozerException">The node has reached its limit of watches.</exception>
    public Subscription Subscribe(Subscriber subscriber, Glob glob, Revision from)
    {
        if (Interlocked.Increment(ref _count) > _services.Options.MaxWatchers)
        {
            Interlocked.Decrement(ref _count);
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded,
                $"node {_services.Self} has reached its limit of {_services.Options.MaxWatchers} watches (MaxWatchers); "
                    + "use another node or fewer watches");
        }

        if (!Memory.TryReserve(MemoryOf(glob)))
        {
            Interlocked.Decrement(ref _count);
            throw new DoozerException(DoozerErrorCode.LimitExceeded, DescribeFullMemory(_services));
        }

        Subscription? subscription = null;
        bool isNew;
        do
        {
            subscription = new(subscriber, glob, Open(glob.LiteralDirectory, subscription?.Directory, out isNew));
        }
        while (!subscription.Directory.TryAdd(subscription));

        if (isNew && Volatile.Read(ref _directoryCount) <= EagerDirectories)
        {
            subscription.Directory.Feed.Activate();
        }

        // The directory reports only changes that are applied from now on.
        Interlocked.MemoryBarrier();
        Rewind(subscriber, from);
        return subscription;
    }

    /// <summary>Returns the error message for a watch that exceeds the watches' share of memory.</summary>
    public static string DescribeFullMemory(StoreHostServices services) =>
        $"the watches of node {services.Self} fill their limit of {services.Memory.Watches.Limit} bytes of its memory; "
        + "use another node or fewer watches, or give the node more memory";

    public void Unsubscribe(Subscription subscription)
    {
        if (subscription.Directory.Remove(subscription))
        {
            Interlocked.Decrement(ref _count);
            Memory.Release(MemoryOf(subscription.Glob));
        }
    }

    /// <summary>Makes a subscriber read the history from a revision on, unless that revision is still to come.</summary>
    public void Rewind(Subscriber subscriber, Revision from)
    {
        if (from <= History?.Head)
        {
            subscriber.Rewind(from);
        }
    }

    /// <inheritdoc cref="Subscriber.Take"/>
    public UnreadRange Take(Subscriber subscriber) => subscriber.Take(Coverage, _history);

    public WatchedDirectory? Find(ReadOnlySpan<char> path) => _byPrefix.TryGetValue(path, out var directory) ? directory : null;

    /// <summary>Returns the directory of a path, and creates it if necessary.</summary>
    /// <param name="path">The path.</param>
    /// <param name="retired">The retired directory of that path, if the caller found one. It may still be listed.</param>
    /// <param name="isNew">Whether this call created the directory.</param>
    public WatchedDirectory Open(string path, WatchedDirectory? retired, out bool isNew)
    {
        if (retired is not null)
        {
            Remove(retired);
        }

        isNew = false;
        if (Find(path) is { } known)
        {
            return known;
        }

        if (Interlocked.Increment(ref _created) % SpareDirectories == 0
            && Volatile.Read(ref _directoryCount) - Count >= SpareDirectories)
        {
            Sweep(evenIfUsed: true);
        }

        var created = new WatchedDirectory(path, new(path, this));
        var directory = _directories.GetOrAdd(path, created);
        isNew = directory == created;
        if (isNew)
        {
            Interlocked.Increment(ref _directoryCount);
            Memory.Add(DirectoryBytes);
        }

        return directory;
    }

    /// <summary>Reports a range of revisions as a possible match to all subscribers in and below a directory.</summary>
    public void NotifySubtree(string path, Revision from, Revision through)
    {
        foreach (var subscription in SubscriptionsIn(path))
        {
            subscription.Subscriber.Notify(from, through);
        }
    }

    /// <summary>Counts the unreachable grains. While there is one, every change wakes all watches to read the history.</summary>
    public void CountUnreachable(int difference)
    {
        if (Interlocked.Add(ref _unreachable, difference) == 1 && difference > 0)
        {
            WakeAll();
        }
    }

    /// <summary>Wakes all watches from the thread pool, so that the caller does not pay for their number.</summary>
    public void WakeAll()
    {
        if (Interlocked.Exchange(ref _isWakeQueued, 1) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static tree => tree.WakeSubscribers(), this, preferLocal: false);
        }
    }

    /// <summary>Retires the directories that were unused since the previous sweep, and deactivates their grains.</summary>
    public void Sweep() => Sweep(evenIfUsed: false);

    public void Dispose()
    {
        _isDisposed = true;
        _sweep.Dispose();
    }

    private static long MemoryOf(Glob glob) => WatchBytes + ((long)glob.Pattern.Length * GlobCharacterBytes);

    private void Sweep(bool evenIfUsed)
    {
        foreach (var (_, directory) in _directories)
        {
            if (directory.TryRetire(evenIfUsed, out var activation))
            {
                Remove(directory);
                activation?.Deactivate();
            }
            else if (directory.HasStaleIndex)
            {
                // Only a call updates the index, so a quiet directory would keep its removed subscriptions.
                directory.Feed.Activate();
            }
        }
    }

    private void WakeSubscribers()
    {
        Interlocked.Exchange(ref _isWakeQueued, 0);
        foreach (var subscription in SubscriptionsIn(DoozerPath.Root))
        {
            subscription.Subscriber.Wake();
        }
    }

    private IEnumerable<Subscription> SubscriptionsIn(string path) => _directories
        .Where(entry => entry.Key == path || ChangeRouter.IsInSubtree(entry.Key, path))
        .SelectMany(entry => entry.Value.GetSubscriptions());

    private void Remove(WatchedDirectory directory)
    {
        if (_directories.TryRemove(KeyValuePair.Create(directory.Path, directory)))
        {
            Interlocked.Decrement(ref _directoryCount);
            Memory.Release(DirectoryBytes);
        }
    }
}
