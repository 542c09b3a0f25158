using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests.Access;

/// <summary>A store of one node, whose disk a test can stall.</summary>
internal sealed class StallableStore : IAsyncDisposable
{
    private static readonly NodeId Self = NodeId.Parse("A");
    private readonly StallableJournal _journal = new();
    private readonly OpenStore _store;

    public StallableStore()
    {
        var services = LoneNode.CreateServices(Self, _journal, new StillClock());
        Options = services.Options;
        _store = LoneNode.Load("default", services, new() { Voters = new() { Count = 0 } });
        _ = new ReplicaActivation(_store.Host);
        _store.Host.RequiredRunner.Tick();
    }

    public StoreRequests Node => _store.Node;

    public DoozerOptions Options { get; }

    public async Task SetAsync(string path, byte[] value)
    {
        var reply = await Node.WriteAsync(new(Node.NewRequestId(), WriteKind.Set, path, value, Revision.Clobber), default);
        Assert.Equal(DoozerErrorCode.None, reply.Error);
    }

    public void Stall() => _journal.Stall();

    public void Resume() => _journal.Resume();

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    private static StateMachine CreateGenesis() => StateMachine.CreateGenesis(
        [.. ControlFiles.Genesis("local", Self, "127.0.0.1:8046", "host", "0.1"), ControlFiles.RecordFormat(Self)], new());

    private sealed class StallableJournal() : InlineJournal(CreateGenesis(), Self)
    {
        private readonly Lock _lock = new();
        private readonly Queue<Action<JournalException?>?> _unsynced = [];
        private bool _isStalled;

        public void Stall() => _isStalled = true;

        public void Resume()
        {
            lock (_lock)
            {
                while (_unsynced.TryDequeue(out var completed))
                {
                    completed?.Invoke(null);
                }

                _isStalled = false;
            }
        }

        public override void Append(string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed)
        {
            lock (_lock)
            {
                if (_isStalled)
                {
                    _unsynced.Enqueue(completed);
                    completed = null;
                }

                base.Append(store, writes, completed);
            }
        }
    }
}
