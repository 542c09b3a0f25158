using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Gateway.Tests.Support;

/// <summary>A real store with one voter, behind hooks with which a test observes, delays or fails its requests.</summary>
internal sealed class SingleNodeStore : IStoreNode, IStoreNodes, IStoreInspectors
{
    public const string SelfId = "ABCDEFGHIJKLMNOP";
    private static readonly TimeSpan Hang = TimeSpan.FromSeconds(60);
    private readonly StillClock _clock = new();
    private readonly OpenStore _store;

    public SingleNodeStore(int history = 1000, DoozerOptions? limits = null)
    {
        // The format replaces the host name, so that the store starts at revision 6 like the original Doozer.
        var genesis = ControlFiles.Genesis("local", Self, "127.0.0.1:8046", "host", "0.1").ToList();
        genesis[2] = ControlFiles.RecordFormat(Self);
        var journal = new InlineJournal(new(new()), Self);
        var first = new AcceptedEntry(new(1), new(1, Self), BatchCodec.Encode([.. genesis.Select(CommandCodec.Encode)]));
        journal.Append(Store, [new PromiseWrite(first.Ballot), new AcceptWrite(first), new DecidedWrite(first.Slot)], null);
        var options = new ReplicaOptions { Voters = new() { Count = 0 }, State = new() { History = history } };
        _store = LoneNode.Load(Store, LoneNode.CreateServices(Self, journal, _clock, limits), options);
        _ = new ReplicaActivation(_store.Host);
        _store.Host.RequiredRunner.Tick();
        Invariant.Require(SpinWait.SpinUntil(() => Leader == Self, Hang), "the only voter was not elected");
    }

    public string Store { get; init; } = "default";

    public NodeId Self { get; } = NodeId.Parse(SelfId);

    public NodeId Leader => _store.Node.Leader;

    public WatchStreams Streams => _store.Node.Streams;

    public MemoryAccount WatchMemory => _store.Node.WatchMemory;

    public bool HasJoined { get; set; } = true;

    public StoreView Current
    {
        get
        {
            var view = _store.Node.Current;
            AfterCurrent?.Invoke();
            return view;
        }
    }

    /// <summary>Runs after <see cref="Current"/> has taken its view, to apply writes that race with the caller.</summary>
    public Action? AfterCurrent { get; set; }

    /// <summary>The status that STATUS returns.</summary>
    public NodeStatus Status { get; set; } = new()
    {
        Node = NodeId.Parse(SelfId),
        Store = "default",
        Address = "127.0.0.1:8046",
        HostName = "host",
        Version = "0.1",
        Uptime = TimeSpan.FromMilliseconds(1234.5),
        ClusterName = "local",
        ClusterId = "c1",
        Journal = "sqlite",
        HasJoined = true,
        Leader = NodeId.Parse("LEADER"),
        BallotRound = 7,
        Voters = [NodeId.Parse("LEADER"), NodeId.Parse(SelfId)],
        IsVoter = true,
        IsBehind = true,
        Applied = new(100),
        Accepted = new(102),
        Revision = new(90),
        OldestRevision = new(5),
        Files = 12,
        Bytes = 3456,
    };

    /// <summary>The timestamp of writes in Unix milliseconds, or 0 for a store that records no timestamps.</summary>
    public long WallMs
    {
        get => _clock.WallMs;
        set => _clock.WallMs = value;
    }

    /// <summary>Long polls that have not returned.</summary>
    public Signal Watching { get; } = new();

    /// <summary>Writes that have begun.</summary>
    public Signal WritesBegun { get; } = new();

    /// <summary>Runs before a write, to delay it or replace its reply.</summary>
    public Func<WriteRequest, Task<WriteReply?>>? OnWrite { get; set; }

    /// <summary>Runs before a watch.</summary>
    public Func<WatchRequest, Task>? OnWatch { get; set; }

    /// <summary>Runs before a read.</summary>
    public Func<DoozerRead, CancellationToken, Task>? OnRead { get; set; }

    public IStoreNode Get(string store) =>
        store == Store ? this : throw new DoozerException(DoozerErrorCode.Other, $"there is no store '{store}' here");

    public IStoreInspector Inspect(string store) => _store.Inspector;

    public RequestId NewRequestId() => _store.Node.NewRequestId();

    public long Set(string path, string value) => Apply(WriteKind.Set, path, value);

    public long Delete(string path) => Apply(WriteKind.Delete, path, "");

    public long Nop() => Apply(WriteKind.Nop, "/", "");

    public Task<StoreView> ReadAsync(DoozerRead read, CancellationToken cancellationToken) =>
        ReadWithinAsync(DoozerPath.Root, read, cancellationToken);

    public Task<StoreView> ReadWithinAsync(string scope, DoozerRead read, CancellationToken cancellationToken) =>
        ReadWithinAsync(new ReadScope(scope), read, cancellationToken);

    public async Task<StoreView> ReadWithinAsync(ReadScope scope, DoozerRead read, CancellationToken cancellationToken)
    {
        await (OnRead?.Invoke(read, cancellationToken) ?? Task.CompletedTask);
        var view = await _store.Node.ReadWithinAsync(scope, read, cancellationToken);
        return read.Consistency == ReadConsistency.At ? view : Current;
    }

    public async Task<WriteReply> WriteAsync(WriteRequest request, CancellationToken cancellationToken) =>
        await InterceptAsync(request) ?? await _store.Node.WriteAsync(request, cancellationToken);

    public async Task<WriteReply> WriteAsTokenAsync(string token, WriteRequest request) =>
        await InterceptAsync(request) ?? await _store.Node.WriteAsTokenAsync(token, request);

    public IAsyncEnumerable<byte[]> EncodeBackup(StoreView view, Glob glob, bool withVersions) =>
        _store.Node.EncodeBackup(view, glob, withVersions);

    public History History => _store.Node.History;

    public ValueTask<bool> HasRoomAsync(DoozerTransaction transaction, long bytes) =>
        _store.Node.HasRoomAsync(transaction, bytes);

    public Task<LeaseReply> RequestLeasesAsync(LeaseRequest request) => _store.Node.RequestLeasesAsync(request);

    public Task<LeaseReply> RequestLeasesAsync(string? token, LeaseRequest request) =>
        _store.Node.RequestLeasesAsync(token, request);

    public Task<WatchReply> WatchAsync(WatchRequest request, CancellationToken cancellationToken) =>
        WatchAsync(default, request, cancellationToken);

    public async Task<WatchReply> WatchAsync(WatchOwner owner, WatchRequest request, CancellationToken cancellationToken)
    {
        Watching.Add(1);
        try
        {
            await (OnWatch?.Invoke(request) ?? Task.CompletedTask);
            return await _store.Node.WatchAsync(owner, request, cancellationToken);
        }
        finally
        {
            Watching.Add(-1);
        }
    }

    public async Task<WatchReply> ScanAsync(WatchRequest request, Revision last, CancellationToken cancellationToken)
    {
        await (OnWatch?.Invoke(request) ?? Task.CompletedTask);
        return await _store.Node.ScanAsync(request, last, cancellationToken);
    }

    private Task<WriteReply?> InterceptAsync(WriteRequest request)
    {
        WritesBegun.Add(1);
        return OnWrite?.Invoke(request) ?? Task.FromResult<WriteReply?>(null);
    }

    private long Apply(WriteKind kind, string path, string value)
    {
        var command = CommandCodec.Encode(new Command(null, kind, path, Encoding.UTF8.GetBytes(value), Revision.Clobber));
        var proposal = _store.Host.ProposeAsync(new([command]));
        Invariant.Require(proposal.Wait(Hang), $"{path}: the write was not decided");
        var result = proposal.Result.Results[0];
        Invariant.Require(result is { Status: CommandStatus.Applied, Error: DoozerErrorCode.None }, $"{path}: {result}");
        return result.Revision.Value;
    }
}
