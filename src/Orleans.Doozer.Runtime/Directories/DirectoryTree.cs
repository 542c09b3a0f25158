using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// The silo's side of one store's directory grains: which subscriptions exist, and what each directory has acknowledged. This
/// part serves the replica and the subscribers. One lock guards the tree, and no glob is matched while it is held.
/// </summary>
internal sealed partial class DirectoryTree : IDisposable
{
    /// <summary>An unused directory stays for one to two intervals, so that successive long polls share a grain.</summary>
    public static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(5);

    // Early activation speeds up a watch's first event, but an activation takes several times the memory of a watch.
    private const int EagerDirectories = 1000;

    // A watch with its caller's request, without the glob.
    private const int WatchBytes = 2048;
    private const int GlobCharacterBytes = 8;
    private readonly Lock _lock = new();
    private readonly HashSet<WatchedDirectory> _staleIndexes = [];
    private readonly Func<StateMachine?> _machine;
    private readonly DirectoryTable _directories;
    private readonly DirectoryProgress _progress;
    private readonly ChangeRouter _router;
    private readonly Func<string, bool> _isWatched;
    private readonly ITimer _sweep;
    private StateMachine? _routedMachine;
    private int _isWakeQueued;
    private bool _isDisposed;

    /// <param name="store">The store's name.</param>
    /// <param name="machine">Returns the replica's state, or null while the node does not serve.</param>
    /// <param name="services">The node's services.</param>
    /// <param name="grains">Reaches the directory grains.</param>
    public DirectoryTree(string store, Func<StateMachine?> machine, ReplicaServices services, IDirectoryGrains grains)
    {
        Grains = grains;
        (Store, _machine, Services) = (store, machine, services);
        _directories = new(services.Memory);
        _progress = new(_directories);
        _router = new(this, _directories, _progress);
        _isWatched = path => _directories.FindNext(path, null) is not null;
        _sweep = services.Time.CreateTimer(_ => Sweep(), null, SweepInterval, SweepInterval);
    }

    public string Store { get; }

    public ReplicaServices Services { get; }

    public IDirectoryGrains Grains { get; }

    /// <summary>Gets the number of the clients' subscriptions.</summary>
    public int Count { get; private set; }

    /// <summary>Returns the error message for a watch that exceeds the watches' share of memory.</summary>
    public static string DescribeFullMemory(NodeId node, MemoryAccount watches, string? token)
    {
        var problem = token is null
            ? $"the watches of node {node} fill their limit of {watches.Limit} bytes of its memory"
            : $"the access token '{token}' has used its part of the {watches.Limit} bytes for watches on node {node}";
        return $"{problem}; use another node or fewer watches, or give the node more memory";
    }

    /// <summary>Queues newly applied changes for the topmost directories. It runs in the step and waits for no grain.</summary>
    public void RouteAppliedChanges()
    {
        lock (_lock)
        {
            var machine = _machine();
            if (machine != _routedMachine)
            {
                // A snapshot replaces the state, and the directories must not keep the old one in memory.
                _routedMachine = machine;
                ForgetAllFiles();
            }

            if (machine?.Current is { } view && view.Revision > _progress.Routed)
            {
                Route(machine.History, view);
                _progress.Routed = view.Revision;
            }
        }
    }

    /// <summary>Creates a subscriber that needs no revision before <paramref name="start"/>.</summary>
    public Subscriber CreateSubscriber(Revision start) => new(start, Services.Memory.WatchBuffers);

    /// <summary>Subscribes to the changes that match a glob, from a revision on.</summary>
    /// <exception cref="DoozerException">The node has reached its limit of watches.</exception>
    public Subscription Subscribe(Subscriber subscriber, Glob glob, Revision from, ObserverDelivery? observer = null)
    {
        var path = observer?.Directory ?? glob.LiteralDirectory;
        lock (_lock)
        {
            Admit(subscriber.Owner, glob);
            Resume(subscriber, from);
            var directory = _directories.OpenNearest(path);
            var subscription = new Subscription(subscriber, glob, directory) { Observer = observer };
            subscriber.Patterns.Add(glob.Pattern);
            directory.Subscriptions.Add(subscription);
            directory.Toggle(subscription);
            _directories.Touch(directory);
            if (observer is not null || (directory.Feed is null && _directories.All.Count <= EagerDirectories))
            {
                _router.Call(directory);
            }

            return subscription;
        }
    }

    public void Unsubscribe(Subscription subscription)
    {
        var (subscriber, directory) = (subscription.Subscriber, subscription.Directory);
        lock (_lock)
        {
            if (!directory.Subscriptions.Remove(subscription))
            {
                return;
            }

            Release(subscriber.Owner, subscription.Glob);
            directory.Toggle(subscription);
            _directories.Touch(directory);
            if (directory.HasStaleIndex)
            {
                _staleIndexes.Add(directory);
            }

            subscriber.Patterns.Remove(subscription.Glob.Pattern);
            subscriber.WaitFor(null);
            subscriber.Wake();
        }
    }

    /// <summary>Makes a subscriber read the history from a revision, up to where the directories take over.</summary>
    public void Resume(Subscriber subscriber, Revision from)
    {
        lock (_lock)
        {
            SkipUnwatchedChanges();
            subscriber.Resume(from, _progress.Of(subscriber).Revision, _progress.Routed);
        }
    }

    /// <summary>Takes a subscriber's next changes, as far as all its directories have come.</summary>
    public Delivery Take(Subscriber subscriber, int limit)
    {
        lock (_lock)
        {
            SkipUnwatchedChanges();
            return subscriber.Take(_progress.Of(subscriber), limit);
        }
    }

    /// <summary>
    /// Wakes all watches to notice a failure. The thread pool does it, so the caller does not pay for their number.
    /// </summary>
    public void WakeAll()
    {
        if (Interlocked.Exchange(ref _isWakeQueued, 1) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static tree => tree.WakeSubscribers(), this, preferLocal: false);
        }
    }

    /// <summary>Returns a path's directory, or null if it has none.</summary>
    public WatchedDirectory? Find(string path)
    {
        lock (_lock)
        {
            return _directories.Find(path);
        }
    }

    /// <summary>Retires the directories that were unused since the previous sweep, and deactivates their grains.</summary>
    public void Sweep()
    {
        WatchedDirectory[] candidates;
        lock (_lock)
        {
            candidates = [.. _directories.Unwatched, .. _staleIndexes];
            _staleIndexes.Clear();
            ReleaseDefragmentedFiles();
        }

        // The replica's step needs the lock too, so it is released after each directory.
        foreach (var directory in candidates.Distinct())
        {
            lock (_lock)
            {
                _directories.RetireIfUnused(directory);

                // Only a call updates the index, so a quiet directory would keep its removed subscriptions.
                if (directory.HasStaleIndex && directory.Subscriptions.Count > 0)
                {
                    _router.Call(directory);
                }
            }
        }
    }

    public void Dispose()
    {
        _sweep.Dispose();
        lock (_lock)
        {
            (_isDisposed, _routedMachine) = (true, null);
            ForgetAllFiles();
        }
    }

    /// <summary>Returns the memory of a watch.</summary>
    public static long MemoryOf(string glob) => WatchBytes + ((long)glob.Length * GlobCharacterBytes);

    private MemoryAccount AccountOf(WatchOwner owner, Glob glob) =>
        Services.Memory.Watches.For(MemoryOwner.Of(owner.Token, glob));

    private void Release(WatchOwner owner, Glob glob)
    {
        if (!owner.IsNode)
        {
            Count--;
            AccountOf(owner, glob).Release(MemoryOf(glob.Pattern));
        }
    }

    private void Admit(WatchOwner owner, Glob glob)
    {
        if (owner.IsNode)
        {
            return;
        }

        if (Count >= Services.Options.MaxWatchers)
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded,
                $"node {Services.Self} has reached its limit of {Services.Options.MaxWatchers} watches (MaxWatchers); "
                    + "use another node or fewer watches");
        }

        if (!AccountOf(owner, glob).TryReserve(MemoryOf(glob.Pattern)))
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded, DescribeFullMemory(Services.Self, Services.Memory.Watches, owner.Token));
        }

        Count++;
    }

    /// <summary>Moves on to the current revision if there is no directory. A state can start at any revision.</summary>
    private void SkipUnwatchedChanges()
    {
        if (_directories.All.Count == 0 && _machine() is { } machine)
        {
            _progress.Routed = Revision.Max(_progress.Routed, machine.Current.Revision);
        }
    }

    private void Route(History history, StoreView view)
    {
        if (_directories.All.Count == 0)
        {
            return;
        }

        var from = _progress.Routed.Next;
        if (from < history.Oldest)
        {
            _router.Skip(DoozerPath.Root, from, new(history.Oldest.Value - 1));
            from = history.Oldest;
        }

        var changes = history.Read(from, int.MaxValue, _isWatched).Events;
        if (changes.Count > 0)
        {
            _router.Route(null, changes, Subtree.Of(view));
        }
    }

    private void ForgetAllFiles()
    {
        foreach (var directory in _directories.All)
        {
            ChangeRouter.ForgetFiles(directory, _progress.Routed.Next);
        }
    }

    private void WakeSubscribers()
    {
        Interlocked.Exchange(ref _isWakeQueued, 0);
        Subscription[] subscriptions;
        lock (_lock)
        {
            subscriptions = [.. _directories.All.SelectMany(directory => directory.Subscriptions)];
        }

        foreach (var subscription in subscriptions)
        {
            subscription.Subscriber.Wake();
        }
    }
}
