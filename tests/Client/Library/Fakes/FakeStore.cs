using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>A grain factory with scripted grains, which needs no cluster or network.</summary>
public class FakeStore : DispatchProxy
{
    private readonly ConcurrentDictionary<string, object> _grains = new();
    private readonly Lock _writeLock = new();
    private int _follows;

    /// <summary>Whether the factory can resolve grains, as an Orleans client can once it is connected.</summary>
    public bool IsConnected { get; set; } = true;

    public ConcurrentQueue<WriteRequest> Writes { get; } = new();

    /// <summary>The channel key of each write.</summary>
    public ConcurrentQueue<string> WriteChannels { get; } = new();

    /// <summary>The channels that lead to the leader's node.</summary>
    public string[] LeaderChannels { get; set; } = [];

    /// <summary>The channels that never respond.</summary>
    public string[] FrozenChannels { get; set; } = [];

    /// <summary>The keys of the nodes whose watch calls never complete.</summary>
    public string[] FrozenNodes { get; set; } = [];

    /// <summary>The node key of each liveness probe.</summary>
    public ConcurrentQueue<string> LivenessProbes { get; } = new();

    /// <summary>The channel key of each route query.</summary>
    public ConcurrentQueue<string> RouteChannels { get; } = new();

    public ConcurrentQueue<(string Key, WatchRequest Request)> Polls { get; } = new();

    public ConcurrentQueue<(string Key, WatchStreamChange Change)> Changes { get; } = new();

    /// <summary>Handles a change to a watch stream.</summary>
    public Func<WatchStreamChange, WatchStreamChanged> OnChange { get; set; } = _ => new WatchStreamChanged(default, []);

    /// <summary>Handlers for successive polls of a watch stream. Later polls get no reply.</summary>
    public List<Func<Task<WatchStreamReply>>> OnFollow { get; set; } = [];

    /// <summary>Handles a write attempt, given its zero-based index.</summary>
    public Func<int, Task<WriteReply>> OnWrite { get; set; } =
        _ => Task.FromResult(new WriteReply(DoozerErrorCode.None, null, new Revision(1), 1));

    /// <summary>The number of requests in each batched call.</summary>
    public ConcurrentQueue<int> WriteCalls { get; } = new();

    public ConcurrentQueue<int> GetCalls { get; } = new();

    /// <summary>Completes when a batched call has arrived.</summary>
    public TaskCompletionSource Shared { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>No request is answered before this completes.</summary>
    public Task Answering { get; set; } = Task.CompletedTask;

    /// <summary>Returns the exception that fails a batch of writes after they were applied, or null for success.</summary>
    public Func<WriteRequest[], Exception?> OnWriteAll { get; set; } = _ => null;

    /// <summary>Handles a lease request.</summary>
    public Func<LeaseRequest, Task<LeaseReply>> OnLeases { get; set; } = _ => throw new TimeoutException("no leases");

    /// <summary>Handles a read.</summary>
    public Func<PathRequest, GetReply> OnGet { get; set; } = request =>
        new GetReply(new ReadStatus(DoozerErrorCode.None, null, new Revision(5), 7), new DoozerEntry(request.Path, default, new Revision(5)));

    /// <summary>Handles a list request.</summary>
    public Func<PathRequest, ListReply> OnList { get; set; } = _ => throw new TimeoutException("no lists");

    /// <summary>Handles a request for a page of a walk.</summary>
    public Func<WalkRequest, WalkReply> OnWalk { get; set; } = _ => throw new TimeoutException("no walks");

    /// <summary>Handles a batch of reads.</summary>
    public Func<PathRequest[], GetReply?[]> OnGetAll { get; set; } = _ => throw new TimeoutException("no reads");

    /// <summary>Handles a watch poll, given its zero-based index.</summary>
    public Func<int, Task<WatchReply>> OnWait { get; set; } = _ => throw new TimeoutException("no watch");

    /// <summary>Handles a route query.</summary>
    public Func<RouteReply> OnRoute { get; set; } =
        () => new RouteReply("A", ["A", "B"], new ReadStatus(DoozerErrorCode.None, null, new Revision(5), 7));

    /// <summary>The store's revision.</summary>
    public Func<Task<ReadStatus>> OnPosition { get; set; } = () => Task.FromResult(new ReadStatus(DoozerErrorCode.None, null, new Revision(5), 7));

    /// <summary>Reports each grain call after it was recorded.</summary>
    internal ChangeMonitor Calls { get; } = new();

    /// <summary>Records a write attempt and returns its zero-based index, which is unique among concurrent attempts.</summary>
    public int RecordWrite(string key, WriteRequest request)
    {
        lock (_writeLock)
        {
            Writes.Enqueue(request);
            WriteChannels.Enqueue(key);
            return Writes.Count - 1;
        }
    }

    public Task<WatchStreamReply> Follow(string key, WatchStreamRequest request)
    {
        if (request.Stream == Guid.Empty)
        {
            LivenessProbes.Enqueue(key);
            return FrozenNodes.Contains(key)
                ? new TaskCompletionSource<WatchStreamReply>().Task
                : Task.FromResult(new WatchStreamReply(new(DoozerErrorCode.Unavailable, "no such stream", default, 0), [], default, 0));
        }

        var number = Interlocked.Increment(ref _follows) - 1;
        return number < OnFollow.Count ? OnFollow[number]() : new TaskCompletionSource<WatchStreamReply>().Task;
    }

    /// <summary>Waits for a condition on the recorded calls.</summary>
    public Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string description = "") =>
        Calls.UntilAsync(condition, description);

    /// <summary>Creates a client of this store whose jitter and choice of channels are the same in every run.</summary>
    internal DoozerClient CreateClient(VirtualTime time, DoozerClientOptions? options = null, LogLines? log = null) => new(
        () => (IGrainFactory)(object)this,
        options,
        new ClusterConnection { Retry = RetrySchedule.Default with { Random = new Random(1) } },
        time,
        loggers: log);

    /// <summary>Creates the channels to a new store.</summary>
    internal static ChannelPool CreateChannels(TimeProvider time) =>
        new(new OrleansTransport(() => Create().Grains, new()), new(), time, new(1));

    public static (IGrainFactory Grains, FakeStore Store) Create()
    {
        var grains = Create<IGrainFactory, FakeStore>();
        return (grains, (FakeStore)(object)grains);
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var grain = targetMethod!.GetGenericArguments()[0];
        if (!IsConnected)
        {
            throw new ArgumentException($"Could not find an implementation for interface {grain.Name}");
        }

        var key = (string)args![0]!;
        return _grains.GetOrAdd($"{grain.Name} {key}", _ => FakeGrain.Create(grain, this, key));
    }
}

/// <summary>One grain of a <see cref="FakeStore"/>.</summary>
public class FakeGrain : DispatchProxy
{
    private FakeStore _store = null!;
    private string _key = "";

    public static object Create(Type grain, FakeStore store, string key)
    {
        var fake = DispatchProxy.Create(grain, typeof(FakeGrain));
        ((FakeGrain)fake)._store = store;
        ((FakeGrain)fake)._key = key;
        return fake;
    }

    private bool IsFrozen => _store.FrozenChannels.Contains(_key);

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        try
        {
            return Dispatch(targetMethod!, args);
        }
        finally
        {
            _store.Calls.Notify();
        }
    }

    private object Dispatch(MethodInfo targetMethod, object?[]? args)
    {
        switch (targetMethod.Name)
        {
            case nameof(IStoreGrain.Write):
                return WriteAsync((WriteRequest)args![0]!);
            case nameof(IStoreGrain.WriteAll):
                return WriteAllAsync((WriteRequest[])args![0]!);
            case nameof(IStoreGrain.Get):
                return GetAsync((PathRequest)args![0]!);
            case nameof(IStoreGrain.GetAll):
                _store.GetCalls.Enqueue(((PathRequest[])args![0]!).Length);
                _store.Shared.TrySetResult();
                return Task.FromResult(_store.OnGetAll((PathRequest[])args[0]!));
            case nameof(IStoreGrain.List):
                return Task.FromResult(_store.OnList((PathRequest)args![0]!));
            case nameof(IStoreGrain.Walk):
                return Task.FromResult(_store.OnWalk((WalkRequest)args![0]!));
            case nameof(IWatchGrain.Wait):
                _store.Polls.Enqueue((_key, (WatchRequest)args![0]!));
                return _store.OnWait(_store.Polls.Count - 1);
            case nameof(IWatchGrain.Change):
                // A test may freeze the node as soon as it sees this change, which must still be answered.
                var isNodeFrozen = _store.FrozenNodes.Contains(_key);
                _store.Changes.Enqueue((_key, (WatchStreamChange)args![0]!));
                return isNodeFrozen ? new TaskCompletionSource<WatchStreamChanged>().Task : Task.FromResult(_store.OnChange((WatchStreamChange)args[0]!));
            case nameof(IWatchGrain.Follow):
                return _store.Follow(_key, (WatchStreamRequest)args![0]!);
            case nameof(IStoreGrain.Leases):
                return _store.OnLeases((LeaseRequest)args![0]!);
            case nameof(IStoreGrain.Position):
                return _store.OnPosition();
            case nameof(IStoreGrain.Route):
                _store.RouteChannels.Enqueue(_key);
                return IsFrozen ? new TaskCompletionSource<RouteReply>().Task : Task.FromResult(_store.OnRoute());
            default:
                throw new NotSupportedException(targetMethod.Name);
        }
    }

    private async Task<GetReply> GetAsync(PathRequest request)
    {
        await _store.Answering;
        return await Task.Run(() => _store.OnGet(request));
    }

    private async Task<WriteReply[]> WriteAllAsync(WriteRequest[] requests)
    {
        _store.WriteCalls.Enqueue(requests.Length);
        _store.Shared.TrySetResult();
        var replies = await Task.WhenAll(Array.ConvertAll(requests, WriteAsync));
        return _store.OnWriteAll(requests) is { } failure ? throw failure : replies;
    }

    private async Task<WriteReply> WriteAsync(WriteRequest request)
    {
        var number = _store.RecordWrite(_key, request);
        if (IsFrozen)
        {
            await new TaskCompletionSource().Task;
        }

        await _store.Answering;
        return await _store.OnWrite(number) with { AtLeader = _store.LeaderChannels.Contains(_key) };
    }
}
