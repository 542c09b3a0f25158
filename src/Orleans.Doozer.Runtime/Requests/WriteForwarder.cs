using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// Forwards a node's writes to the leader in batches (<see cref="RequestBatcher{T}"/>). If a call times out or the leader
/// changes, the same commands are sent again. Their request ids ensure that the store applies each once and repeats its original
/// reply.
/// </summary>
internal sealed class WriteForwarder
{
    private const int CommandsPerCall = 2048;
    private const int BytesPerCall = 1 << 20;

    // The objects of a pending write and of its caller, apart from the value, which both the request and the command hold.
    private const int WriteOverheadBytes = 1024;

    // Coordination may exceed the limits that data has reached by this factor.
    private const double CoordinationAllowance = 1.25;
    private const long JoinGraceMs = 2_000;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan OverloadDelay = TimeSpan.FromMilliseconds(250);
    private readonly ReplicaHost _host;
    private readonly ReplicaServices _services;
    private readonly RequestBatcher<PendingWrite> _batcher;

    // A call is answered only when all its writes are. If retries shared their calls with new writes, those calls would time out
    // again whenever a commit is slow, although the leader has the retries' results.
    private readonly RequestBatcher<PendingWrite> _retries;
    private readonly SilentLeaders _silent;
    private readonly StoreAdmission _admission;
    private readonly long _started;
    private long _pendingBytes;
    private int _pending;

    public WriteForwarder(ReplicaHost host, ReplicaServices services)
    {
        (_host, _services) = (host, services);
        _batcher = CreateBatcher(writes => _ = CallAsync(_batcher!, writes));
        _retries = CreateBatcher(writes => _ = CallAsync(_retries!, writes));
        _silent = new(host.Store, services, CallTimeout);
        _admission = new(host, services);
        _started = services.Time.GetTimestamp();
    }

    private long NowMs => (long)_services.Time.GetElapsedTime(_started).TotalMilliseconds;

    /// <summary>
    /// Submits an encoded write, or rejects it if too many are pending. <paramref name="id"/> is its request ID.
    /// </summary>
    public Task<WriteReply> WriteAsync(
        byte[] command, RequestId? id, CancellationToken cancellationToken, MemoryOwner owner = default)
    {
        var options = _services.Options;
        var memory = _services.Memory.PendingWrites.For(owner);
        if (!memory.TryReserve(MemoryOf(command.Length)))
        {
            return RejectAsync(
                $"the waiting writes fill their {memory.Limit} bytes of its memory; retry later, or give the node more memory");
        }

        var pending = Interlocked.Increment(ref _pending);
        var bytes = Interlocked.Add(ref _pendingBytes, command.Length);
        var allowance = owner.IsCoordination ? CoordinationAllowance : 1;
        if (pending > options.MaxPendingRequests * allowance || bytes > options.MaxPendingBytes * allowance)
        {
            Release(memory, command.Length);
            return RejectAsync(
                $"{pending} writes with {bytes} bytes are waiting; it allows {options.MaxPendingRequests} (MaxPendingRequests) "
                + $"with {options.MaxPendingBytes} bytes (MaxPendingBytes); retry later");
        }

        // A write counts as pending until it completes, even if its caller cancels, so that abandoned writes are bounded too.
        var deadlineMs = NowMs + (long)options.RequestTimeout.TotalMilliseconds;
        var write = new PendingWrite(command, deadlineMs, length => Release(memory, length)) { Id = id };
        _batcher.Add(write);
        return write.Task.WaitAsync(cancellationToken);
    }

    private static long MemoryOf(int commandBytes) => WriteOverheadBytes + (2L * commandBytes);

    private RequestBatcher<PendingWrite> CreateBatcher(Action<List<PendingWrite>> send) => new(
        CommandsPerCall, BytesPerCall, write => write.Command.Length, send, _services.Time,
        isLocal: () => _host.Leader.Node == _host.Self);

    private Task<WriteReply> RejectAsync(string cause) => Task.FromResult(
        new WriteReply(DoozerErrorCode.LimitExceeded, $"node {_host.Self} is overloaded: {cause}", default, 0)
        {
            RetryAfterMs = (int)OverloadDelay.TotalMilliseconds,
        });

    private void Release(MemoryAccount memory, int bytes)
    {
        memory.Release(MemoryOf(bytes));
        Interlocked.Decrement(ref _pending);
        Interlocked.Add(ref _pendingBytes, -bytes);
    }

    private async Task CallAsync(RequestBatcher<PendingWrite> sender, List<PendingWrite> batch)
    {
        var retry = batch;
        try
        {
            retry = await ProposeAsync(batch).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // The call failed or timed out, or the leader changed. The commands may or may not have been proposed.
            StoreLogMessages.MessageLost(_services.Logger, _host.Store, _host.Leader.Node, exception.Message);
            batch.ForEach(write => write.MayBeApplied = true);
        }

        retry = AbandonExpired(retry);
        sender.Complete(batch.Count - retry.Count);
        if (retry.Count > 0)
        {
            await Task.Delay(RetryDelay, _services.Time, _host.Leader.Changed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            sender.Complete(retry.Count);
            retry.ForEach(Resend);
        }
    }

    private void Resend(PendingWrite write)
    {
        // The leader recognizes an earlier attempt only by its ID.
        if (write is { MayBeApplied: true, Id: not null })
        {
            _retries.Add(write);
        }
        else
        {
            _batcher.Add(write);
        }
    }

    /// <summary>Sends a batch to the leader, and completes the writes whose outcome is known.</summary>
    /// <returns>The writes to send again.</returns>
    private async Task<List<PendingWrite>> ProposeAsync(List<PendingWrite> batch)
    {
        var leader = _host.Leader;
        var isLeader = leader.Node == _host.Self;
        var peer = isLeader ? null : _services.Peers.Find(_host.Store, leader.Node);
        if (!isLeader && peer is null)
        {
            return batch;
        }

        if (peer is not null && _silent.Contains(leader.Node))
        {
            await _silent.ProbeAsync(leader.Node, peer).WaitAsync(leader.Changed)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return batch;
        }

        var request = new ProposeRequest([.. batch.Select(write => write.Command)]);
        var call = peer is null
            ? _host.ProposeAsync(request)
            : _host.Forwarded.Track([.. batch.Select(write => write.Id)], peer.ProposeAsync(_services.Envelope, request));
        ProposeReply reply;
        try
        {
            reply = await call.WaitAsync(CallTimeout, _services.Time, leader.Changed).ConfigureAwait(false);
        }
        catch (Exception exception) when (peer is not null && exception is TimeoutException or OperationCanceledException)
        {
            _silent.Add(leader.Node);
            throw;
        }

        var again = new List<PendingWrite>();
        Task<string>? fullReason = null;
        for (var i = 0; i < batch.Count; i++)
        {
            var result = reply.Results[i];
            var refusal = reply.Refusals?[i];
            switch (result.Status)
            {
                case CommandStatus.Applied:
                    batch[i].Complete(result, isLeader);
                    break;
                case CommandStatus.Unreadable:
                    batch[i].Abandon(
                        DoozerErrorCode.UnknownVerb,
                        "some nodes run an older version that cannot read this write; nothing was changed; "
                        + "upgrade them first (/ctl/node/*/version shows which)");
                    break;
                case CommandStatus.NotProposed when refusal is not null:
                    batch[i].Abandon(DoozerErrorCode.LimitExceeded, refusal, isFull: true);
                    break;
                case CommandStatus.NotProposed when result.Error == DoozerErrorCode.LimitExceeded:
                    fullReason ??= _admission.DescribeLeaderAsync();
                    _ = AbandonAsFullAsync(batch[i], fullReason);
                    break;
                // The leader may not have heard from a newly joined node yet, so this result is retried for a short time.
                case CommandStatus.LosesQuorum when NowMs > SubmittedAtMs(batch[i]) + JoinGraceMs:
                    batch[i].Abandon(
                        DoozerErrorCode.VoteNeeded,
                        "a majority of the resulting voters is unreachable, so the store would become unavailable; "
                        + "nothing was changed; start those nodes, or choose others with 'doozer members'");
                    break;
                default:
                    batch[i].MayBeApplied |= result.Status == CommandStatus.Unknown;
                    again.Add(batch[i]);
                    break;
            }
        }

        // Before its first write, a store is not overloaded: it waits for its voters, which can arrive at any moment.
        if (again.Count > 0 && _host.Machine is not { RequestBytes: 0 })
        {
            // Either the node is no longer the leader, and the leader change cancels this delay, or it is overloaded, and
            // immediate retries would only slow it down.
            await Task.Delay(OverloadDelay, _services.Time, leader.Changed)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return again;
    }

    // The reason may need a request to the leader, for which the other writes of the batch do not wait.
    private static async Task AbandonAsFullAsync(PendingWrite write, Task<string> reason) =>
        write.Abandon(DoozerErrorCode.LimitExceeded, await reason.ConfigureAwait(false), isFull: true);

    private long SubmittedAtMs(PendingWrite write) => write.DeadlineMs - (long)_services.Options.RequestTimeout.TotalMilliseconds;

    /// <summary>Fails the writes whose deadline has passed, or all if this node has stopped, and returns the others.</summary>
    private List<PendingWrite> AbandonExpired(List<PendingWrite> writes)
    {
        var now = NowMs;
        var hasStopped = _host.Stopping.IsCancellationRequested;
        return writes.FindAll(write =>
        {
            if (now < write.DeadlineMs && !hasStopped)
            {
                return true;
            }

            var badDisks = DiskProblems.Describe(_host, _services);
            write.Abandon(
                DoozerErrorCode.Unavailable,
                hasStopped ? _host.UnavailableReason
                    : badDisks is not null ? $"{badDisks}; nothing was changed; free space there"
                    : "no leader with a quorum is reachable, or the leader is overloaded; nothing was changed; try again later",
                badDisks);
            return false;
        });
    }
}
