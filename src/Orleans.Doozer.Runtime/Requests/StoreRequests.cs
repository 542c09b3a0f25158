using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>The entry point for one store's requests on this node. It validates, admits and routes them.</summary>
internal sealed class StoreRequests(ReplicaHost host, StoreWatches watches, ReplicaServices services, AuditTrail audit)
    : IStoreNode
{
    // A waiting read with its timer and its caller's request.
    private const int FutureReadBytes = 2048;
    private readonly StoreAdmission _admission = new(host, services);
    private readonly WriteForwarder _forwarder = new(host, services);
    private readonly LeaseForwarder _leases = new(host, services);
    private readonly StatusReader _status = new(host, services);
    private readonly VersionReader _versions = new(services.Time);
    private readonly Guid _client = Guid.NewGuid();
    private readonly ConcurrentDictionary<string, TokenLimiter> _limiters = new(StringComparer.Ordinal);
    private long _sequence;

    public string Store => host.Store;

    public NodeId Self => host.Self;

    public NodeId Leader => host.Leader.Node;

    public bool HasJoined => host.Machine is not null;

    public StoreView Current => Machine.Current;

    public NodeStatus Status => _status.Read();

    public WatchStreams Streams => watches.Streams;

    public MemoryAccount WatchMemory => services.Memory.Watches;

    private StateMachine Machine => host.RequiredMachine;

    public RequestId NewRequestId() =>
        new(_client, Interlocked.Increment(ref _sequence), host.Machine?.Current.Position.Value ?? host.Status.Applied.Value);

    public Task<StoreView> ReadAsync(DoozerRead read, CancellationToken cancellationToken) =>
        ReadWithinAsync(DoozerPath.Root, read, cancellationToken);

    public Task<StoreView> ReadWithinAsync(string scope, DoozerRead read, CancellationToken cancellationToken) =>
        ReadWithinAsync(new ReadScope(scope), read, cancellationToken);

    public async Task<StoreView> ReadWithinAsync(ReadScope scope, DoozerRead read, CancellationToken cancellationToken)
    {
        var started = services.Time.GetTimestamp();
        var outcome = DoozerErrorCode.None;
        try
        {
            return await ReadCoreAsync(scope, read, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerException exception)
        {
            outcome = exception.Code;
            throw;
        }
        finally
        {
            services.Metrics.RecordRead(services.Time.GetElapsedTime(started), outcome);
        }
    }

    public Task<WriteReply> WriteAsync(WriteRequest request, CancellationToken cancellationToken) =>
        WriteAsync(token: null, request, cancellationToken);

    /// <summary>Submits a write within an access token's part of the pending writes' share.</summary>
    public async Task<WriteReply> WriteAsync(string? token, WriteRequest request, CancellationToken cancellationToken)
    {
        await host.WaitUntilLoadedAsync(cancellationToken).ConfigureAwait(false);
        if (host.Failure is not null)
        {
            return new(DoozerErrorCode.ReadOnly, host.UnavailableReason, default, 0);
        }

        // A pending write must not hold the view, which would keep an old tree in memory.
        var (size, revision, position) = host.Machine?.Current is { } view
            ? (view.SizeBytes, view.Revision, view.Position.Value)
            : default;
        if (WriteLimits.Describe(request, services.Options) is { } problem)
        {
            return new(problem.Error, problem.Detail, revision, position);
        }

        if (await _admission.CheckAsync(request.Transaction, size).ConfigureAwait(false) is { } full)
        {
            return new(DoozerErrorCode.LimitExceeded, full, revision, position) { IsFull = true };
        }

        if (request.Id.Client == Guid.Empty && request.Id.Sequence == 0)
        {
            // The store would take all writes without an id for retries of the first one.
            request = request with { Id = NewRequestId() };
        }

        var started = services.Time.GetTimestamp();
        var command = CommandCodec.Encode(new Command(request.Id, request.Transaction) { Author = request.Author });
        var owner = MemoryOwner.Of(token, request.Transaction);
        var reply = await _forwarder.WriteAsync(command, request.Id, cancellationToken, owner).ConfigureAwait(false);
        services.Metrics.RecordWrite(services.Time.GetElapsedTime(started), reply.Error);
        audit.RecordWrite(request, reply);
        return request.Read is { Length: > 0 } && reply.Error is DoozerErrorCode.None or DoozerErrorCode.RevisionMismatch
            ? reply with { Found = await ReadPathsAsync(request.Read!, reply.Revision, cancellationToken).ConfigureAwait(false) }
            : reply;
    }

    public Task<WriteReply> WriteAsTokenAsync(string token, WriteRequest request)
    {
        // Without a state, the token's limits are unknown.
        if (host.Machine is not { } machine)
        {
            return Task.FromResult(new WriteReply(DoozerErrorCode.ReadOnly, host.UnavailableReason, default, 0));
        }

        var limits = TokenUsage.LimitsOf(machine.Current, token);
        return limits == TokenLimits.None
            ? WriteAsync(token, request, CancellationToken.None)
            : _limiters.GetOrAdd(token, CreateLimiter).WriteAsync(request, limits);
    }

    /// <summary>
    /// Writes a file without a client's request id (<see cref="Command.Request"/>), if the file is not newer than
    /// <paramref name="expected"/>. A lost call is retried, so a revision mismatch may be caused by this write's first attempt.
    /// </summary>
    internal Task<WriteReply> WriteAsNodeAsync(
        string path, ReadOnlyMemory<byte> value, Revision expected, CancellationToken cancellationToken) =>
        _forwarder.WriteAsync(
            CommandCodec.Encode(new Command(null, WriteKind.Set, path, value, expected)), id: null, cancellationToken,
            new(Token: null, IsCoordination: true));

    /// <summary>Proposes the writes that a follower has forwarded, with this node as the leader.</summary>
    internal Task<ProposeReply> ProposeForwardedAsync(ProposeRequest request, NodeId follower) =>
        host.ProposeAsync(request, follower, _admission.CheckForwarded);

    public Task<LeaseReply> RequestLeasesAsync(LeaseRequest request) => RequestLeasesAsync(token: null, request);

    public Task<LeaseReply> RequestLeasesAsync(string? token, LeaseRequest request) => _leases.SendAsync(token, request);

    public IAsyncEnumerable<byte[]> EncodeBackup(StoreView view, Glob glob, bool withVersions)
    {
        return EncodeAsync(host.OldValueMover.Retain(), CancellationToken.None);

        async IAsyncEnumerable<byte[]> EncodeAsync(Retention retention, [EnumeratorCancellation] CancellationToken stop)
        {
            using var retained = retention;

            // The encoder may read a scratch file. It takes no turn, so a hung read of another request does not delay it.
            using var chunks = await BlockingWork.RunAsync(Start).ConfigureAwait(false);
            while (await BlockingWork.RunAsync(chunks.MoveNext).ConfigureAwait(false))
            {
                stop.ThrowIfCancellationRequested();
                retention.Renew();
                yield return chunks.Current;
            }
        }

        IEnumerator<byte[]> Start() =>
            Backup.Encode(view, glob, withVersions, drift => host.Checksum.Verify(view, drift)).GetEnumerator();
    }

    public ValueTask<bool> HasRoomAsync(DoozerTransaction transaction, long bytes) => _admission.HasRoomAsync(transaction, bytes);

    public Task<WatchReply> WatchAsync(WatchRequest request, CancellationToken cancellationToken) =>
        WatchAsync(default, request, cancellationToken);

    public async Task<WatchReply> WatchAsync(WatchOwner owner, WatchRequest request, CancellationToken cancellationToken)
    {
        var reply = await watches.Polls.ReadAsync(owner, request, cancellationToken);
        services.Metrics.RecordWatchEvents(reply.Events.Length);
        return reply with { CompleteThrough = host.Machine?.History.LastTransactionEndBefore(reply.Next) ?? default };
    }

    public History History => Machine.History;

    public async Task<WatchReply> ScanAsync(WatchRequest request, Revision last, CancellationToken cancellationToken) =>
        await watches.Polls.ReadAsync(default, request, last, cancellationToken);

    private TokenLimiter CreateLimiter(string token) =>
        new(token, this, services.Memory, services.Metrics, services.Time, services.Options.RequestTimeout);

    private async Task<StoreView> ReadCoreAsync(ReadScope scope, DoozerRead read, CancellationToken cancellationToken)
    {
        await host.WaitUntilLoadedAsync(cancellationToken).ConfigureAwait(false);
        switch (read.Consistency)
        {
            case ReadConsistency.Local:
                return Current;
            case ReadConsistency.AtLeast:
                await WaitToReadAsync(read.Revision, cancellationToken);
                return Current;
            case ReadConsistency.At:
                return await ReadAtAsync(scope, read.Revision, cancellationToken);
            default:
                _ = Machine;
                await host.Reads.WaitAsync(cancellationToken).ConfigureAwait(false);
                return Current;
        }
    }

    private async Task<StoreView> ReadAtAsync(ReadScope scope, Revision revision, CancellationToken cancellationToken)
    {
        // As in the original Doozer, a revision below 1 is treated as 1.
        var at = revision < new Revision(1) ? new Revision(1) : revision;
        await WaitToReadAsync(at, cancellationToken);
        var erased = ErasedFiles.Find(Machine.History, scope, at);
        if (await FindViewAsync(at, scope.NeedsValues ? [scope.Path] : []) is { } view)
        {
            return erased.RemoveFrom(view);
        }

        var versions = new StoreVersions(Current);
        return versions.Covers(scope.Path)
            ? await _versions.ReadAsync(versions, scope.Path, at, cancellationToken)
            : throw new DoozerTooLateException(
                $"revision {at} is no longer in the history, which starts at revision {Machine.History.Oldest}");
    }

    /// <summary>Returns a past state with its values at and below some paths in memory, or null if it is not retained.</summary>
    private async ValueTask<StoreView?> FindViewAsync(Revision revision, string[] scopes)
    {
        var history = Machine.History;
        if (!history.TryGetView(revision, out var view))
        {
            return null;
        }

        if (revision >= host.OldValueMover.MovedThrough)
        {
            return view;
        }

        foreach (var scope in scopes)
        {
            await host.OldValues.LoadStateAsync(history, view, scope).ConfigureAwait(false);
        }

        // A load that has failed has shortened the history.
        return history.TryGetView(revision, out view) ? view : null;
    }

    private async Task WaitToReadAsync(Revision revision, CancellationToken cancellationToken)
    {
        if (Current.Revision >= revision)
        {
            return;
        }

        if (!services.Memory.FutureReads.TryReserve(FutureReadBytes))
        {
            throw new DoozerUnavailableException(
                $"cannot read revision {revision}: node {Self} has not reached it, and too many reads are waiting; retry later");
        }

        try
        {
            await WaitForAsync(revision, cancellationToken);
        }
        finally
        {
            services.Memory.FutureReads.Release(FutureReadBytes);
        }
    }

    /// <summary>Waits until this node has applied a revision.</summary>
    internal async Task WaitForAsync(Revision revision, CancellationToken cancellationToken)
    {
        while (true)
        {
            var applied = host.NextApplied;
            if ((await host.GetMachineAsync(cancellationToken)).Current.Revision >= revision)
            {
                return;
            }

            await applied.WaitAsync(cancellationToken);
        }
    }

    /// <summary>
    /// Reads paths as of a transaction's revision, so that a retry gets the same results. Returns null if the revision has left
    /// the history, or if this node does not reach it in time, for example because it is partitioned.
    /// </summary>
    private async Task<DoozerFound[]?> ReadPathsAsync(string[] paths, Revision revision, CancellationToken cancellationToken)
    {
        if ((await host.GetMachineAsync(cancellationToken).ConfigureAwait(false)).Current.Revision < revision)
        {
            using var timeout = new CancellationTokenSource(services.Options.RequestTimeout, services.Time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
            try
            {
                await WaitForAsync(revision, linked.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return null;
            }
        }

        var machine = await host.GetMachineAsync(cancellationToken).ConfigureAwait(false);
        var isPurged = Array.Exists(paths, path => machine.History.FindLastPurged(new(path), revision.Next) is not null);
        try
        {
            return !isPurged && await FindViewAsync(revision, paths).ConfigureAwait(false) is { } view
                ? Array.ConvertAll(paths, path => new DoozerFound(path, view.Stat(path), view.Get(path).Value))
                : null;
        }
        catch (DoozerException exception) when (exception is DoozerUnavailableException or DoozerTooLateException)
        {
            // The transaction was applied, so a slow or failing disk must not make it look rejected.
            return null;
        }
    }
}
