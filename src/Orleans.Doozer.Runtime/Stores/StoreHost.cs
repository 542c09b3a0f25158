using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Front;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>
/// Runs one store's <see cref="Replica"/> on this node: a mailbox and a loop that hands it what came in, and carries out the effects as
/// <see cref="ReplicaDriver"/> says. There is no protocol in it. It belongs to the silo: every activation of the store's grains finds this one
/// object.
/// </summary>
/// <remarks>The loop runs on the thread pool. On a thread of its own 256 clients write a seventh more, and a single one a sixth less.</remarks>
internal sealed partial class StoreHost : IReplicaHost, IAsyncDisposable
{
    private const int InputsPerStep = 512;

    // Nobody founds another cluster in less.
    private const long LongPauseMs = 5_000;
    private readonly Channel<StoreInput> _mailbox = Channel.CreateUnbounded<StoreInput>(new() { SingleReader = true });
    private readonly PeerSender _peers;
    private readonly JournalReads _journalReads;
    private readonly IJournal _journal;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly DoozerMetrics _metrics;
    private readonly Action<Exception> _onFault;
    private readonly Func<Task<bool>>? _mayGoOn;
    private readonly long _started;
    private readonly Replica _replica;
    private readonly ReplicaDriver _driver;
    private readonly LeaderNews _news;
    private readonly Dictionary<long, (StoreInput Input, int Index)> _tokens = [];
    private volatile LeaderView _leader = new(NodeId.None, Ballot.Zero, new());
    private volatile TaskCompletionSource _appliedSignal = NewSignal();
    private Task _loop = Task.CompletedTask;
    private ITimer? _timer;
    private ITimer? _wake;
    private VotingConfiguration? _voters;
    private long _nextToken;
    private int _tickQueued;

    public StoreHost(
        string store, StoreHostServices services, ReplicaOptions options, PersistedState persisted, StoreSnapshot? snapshot)
    {
        Store = store;
        Self = services.Self;
        _journal = services.Journal;
        _time = services.Time;
        _logger = services.Logger;
        _metrics = services.Metrics;
        _onFault = services.OnFault;
        _mayGoOn = services.MayGoOn;
        _started = _time.GetTimestamp();
        _replica = new Replica(Self, options, persisted, snapshot, services.Seed);
        _driver = new ReplicaDriver(Self, _replica, this);
        _news = new LeaderNews(store, _logger, services.Options.RefuseOtherGrains ? null : voter => Machine is { } machine ? ControlFiles.Address(machine.Current, voter) : null);
        _peers = new PeerSender(this, services);
        _journalReads = new JournalReads(store, services.Journal);
        Tap = new ProtocolTap(services.Time);
        Snapshots = new SnapshotTransfer(this, services);
        Reads = new ReadGate(this, services);
        Watches = new WatchHub(this, services);
        WatchStreams = new WatchStreams(this, services);
        Publish();
    }

    public string Store { get; }

    public NodeId Self { get; }

    /// <summary>What other nodes have under way here.</summary>
    public PeerQueue Peers { get; } = new();

    public SnapshotTransfer Snapshots { get; }

    public ReadGate Reads { get; }

    /// <summary>For those who look at the protocol at work.</summary>
    public ProtocolTap Tap { get; }

    public WatchHub Watches { get; }

    public WatchStreams WatchStreams { get; }

    /// <summary>The applied state, published for readers on any thread; null until this node has joined, and once it found itself broken: what it holds may
    /// not be true.</summary>
    public StateMachine? Machine => _fault is null ? _replica.Machine : null;

    /// <summary>The applied state, to answer from.</summary>
    /// <exception cref="DoozerUnavailableException">There is none.</exception>
    public StateMachine Served => Machine ?? throw new DoozerUnavailableException(WhyNotServed);

    /// <summary>What a caller is told while there is none.</summary>
    public string WhyNotServed => _fault is null
        ? $"node {Self} has not joined store '{Store}' yet; use another node"
        : $"node {Self} has faulted and no longer serves requests; use another node";

    /// <summary>Who leads, with a token that is cancelled when that changes.</summary>
    public LeaderView Leader => _leader;

    /// <summary>Whether this node has stopped applying changes because its disk does not keep up.</summary>
    public bool IsBacklogged => _journal.IsBacklogged;

    /// <summary>For how long this node has known no leader.</summary>
    public TimeSpan Leaderless => _leader is { Node.IsNone: true } view ? _time.GetElapsedTime(view.Since ?? _started) : TimeSpan.Zero;

    /// <summary>A view of the replica for status displays and the node agent, refreshed after each step.</summary>
    public ReplicaStatus Status { get; private set; } = ReplicaStatus.Empty;

    /// <summary>What all members can read (<see cref="StoreFormat"/>).</summary>
    public int Format => _replica.Format;

    /// <summary>Completes when slots are applied after the call.</summary>
    public Task NextApplied => _appliedSignal.Task;

    private long NowMs => (long)_time.GetElapsedTime(_started).TotalMilliseconds;

    /// <summary>Answers from now on, and does nothing of its own accord.</summary>
    public void Start()
    {
        _loop = Task.Run(RunAsync);
        Watches.Start();
    }

    /// <summary>Stands for election from now on. A silo that is not active yet can ask the others for their votes, but they find no way to
    /// it: as the leader it would keep all their writes waiting until it is.</summary>
    public void StartClock()
    {
        _timer ??= _time.CreateTimer(_ => QueueTick(), null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        _wake ??= _time.CreateTimer(_ => QueueTick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>A request of a peer (or of this node's own replica): completes with the reply once what it rests on is durable.</summary>
    public Task<Message> ReceiveAsync(NodeId from, PeerRequest request)
    {
        // The replies to these wait for the disk. The sender treats a refusal as a lost message and sends it again.
        if (request is Prepare or Accept or AppliedQuery && _journal.IsBacklogged)
        {
            throw new DoozerUnavailableException($"node {Self} is not voting because its disk has a backlog of writes");
        }

        var (share, bytes) = Peers.Enter(from, request is Accept { Entry.Batch: { } batch } ? batch.Length : 0);
        var reply = new TaskCompletionSource<Message>(TaskCreationOptions.RunContinuationsAsynchronously);

        // What the replica says to itself does not come this way, and is not looked at twice. So whoever claims to be this node is nobody.
        Post(new MessageInput(from == Self ? NodeId.None : from, request, reply, share, bytes));
        return reply.Task;
    }

    /// <summary>Commands for this node as leader; completes when the fate of each is known here.</summary>
    public Task<ProposeReply> ProposeAsync(ProposeRequest request)
    {
        if (request.Commands.Length == 0)
        {
            return Task.FromResult(new ProposeReply([]));
        }

        var input = new ProposeInput(request.Commands);
        Post(input);
        return input.Task;
    }

    /// <summary>A request about leases for this node as leader; null when it does not lead.</summary>
    public Task<int[]?> AskLeasesAsync(LeaseRequest request)
    {
        var input = new LeaseInput(request);
        Post(input);
        return input.Reply.Task;
    }

    public void Post(StoreInput input)
    {
        if (!_mailbox.Writer.TryWrite(input))
        {
            input.Abandon();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _timer?.Dispose();
        _wake?.Dispose();
        _mailbox.Writer.TryComplete();
        await _loop;
        await Snapshots.DisposeAsync();
        await _journalReads.DisposeAsync();
        WatchStreams.Dispose();
        await Watches.DisposeAsync();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void QueueTick()
    {
        // One tick in the mailbox is enough: a busy loop must not find a thousand of them.
        if (Interlocked.Exchange(ref _tickQueued, 1) == 0)
        {
            Post(TickInput.Instance);
        }
    }

    private async Task RunAsync()
    {
        try
        {
            for (var lastMs = NowMs; await _mailbox.Reader.WaitToReadAsync();)
            {
                // Nodes that were frozen together are still a majority, though the operator may have given them up: what they acknowledged now would be lost.
                if (NowMs - lastMs > LongPauseMs && _timer is not null && _mayGoOn is not null && !await _mayGoOn())
                {
                    Stop(new DoozerUnavailableException("it was paused, and the other nodes continued without it"));
                    break;
                }

                lastMs = NowMs;
                _replica.WallMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
                for (var taken = 0; taken < InputsPerStep && _mailbox.Reader.TryRead(out var input); taken++)
                {
                    Take(input);
                }

                if (_fault is not null)
                {
                    break;
                }

                _driver.Finish(NowMs);
                Publish();
            }
        }
        catch (Exception exception)
        {
            // As in a crash: what the step has not carried out yet is lost, and what has left needs none of it (ReplicaDriver).
            Fault(exception);
        }
        finally
        {
            Abandon();
        }
    }

    private void Take(StoreInput input)
    {
        var now = NowMs;
        var effects = _driver.Effects;
        switch (input)
        {
            case MessageInput { Message: Fetched { Entries.Length: > 0 } } fetched when _journal.IsBacklogged:
                // Dropped like a lost reply, so that catching up proceeds at the speed of the disk.
                fetched.Taken();
                break;
            case MessageInput message:
                message.Taken();
                var reply = _replica.Receive(message.From, message.Message, now, effects);
                if (reply is not Untrue)
                {
                    Note(message.From, message.Message);
                }

                _driver.Answer(reply, message.From, message.Caller);
                break;
            case ProposeInput propose:
                for (var i = 0; i < propose.Commands.Length; i++)
                {
                    _tokens.Add(++_nextToken, (propose, i));
                    _replica.Propose(_nextToken, propose.Commands[i], effects);
                }

                break;
            case LeaseInput leases:
                _tokens.Add(++_nextToken, (leases, 0));
                _replica.Leases(_nextToken, leases.Request, now, effects);
                break;
            case ReadInput { Token: 0 } read:
                read.Close();
                _tokens.Add(read.Token = ++_nextToken, (read, 0));
                _replica.Read(read.Token);
                break;
            case ReadInput read:
                _tokens.Remove(read.Token);
                _replica.StopReading(read.Token);
                break;
            case TickInput:
                Volatile.Write(ref _tickQueued, 0);
                Tap.Expire();
                _replica.MayLead = !_isLeaving && !_journal.IsFull && !_journal.IsBacklogged;
                _replica.Tick(now, effects);
                _timer?.Change(TimeSpan.FromMilliseconds(_replica.NextTickMs(now) - now), Timeout.InfiniteTimeSpan);
                break;
            case ActionInput action:
                action.Run(_replica, now, effects);
                break;
            default:
                throw new InvalidOperationException($"unknown input {input.GetType().Name}");
        }
    }
}
