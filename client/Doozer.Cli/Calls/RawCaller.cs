using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>
/// Sends a session's requests, including those of its client, and handles outages as a command must. A node's error is returned
/// as a response. Because a request may wait indefinitely, the timeout limits an outage and not the call.
/// </summary>
internal sealed class RawCaller(CommandConnection connection, TimeSpan outageTimeout, TimeProvider time) : IDisposable
{
    // A node without a majority reports that sooner.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(15);

    // A node that kept a long poll open for this long was serving, so a later break begins a new outage.
    private static readonly TimeSpan ServedAfter = TimeSpan.FromSeconds(2);

    // This request is never sent itself, because the connection keeps a recent response.
    private static readonly Request RecentStatus = new() { Verb = DoozerVerb.Status };

    // Pipelined requests share one outage, so that they do not multiply the attempts to connect.
    private readonly SemaphoreSlim reconnecting = new(1, 1);
    private volatile Outage? outage;
    private volatile QuorumRefusals _refusals = new();

    /// <summary>
    /// Sends a request until a node answers. It tries the other addresses if that node lacks a quorum, and a write also moves on
    /// from nodes that are read-only.
    /// </summary>
    /// <exception cref="CommandException">No node could be used, or the outcome of a write is unknown.</exception>
    internal Task<Response> CallAsync(Request request, CancellationToken cancellationToken)
    {
        // FOLLOW has the code of a missing quorum for an unknown stream too.
        bool mayMove = connection.CanFailOver && request.Verb != DoozerVerb.Follow;
        return new Call(this, connection, request, time, cancellationToken) { Refusals = mayMove ? _refusals : null }.RunAsync();
    }

    /// <summary>Sends a request like <see cref="CallAsync"/>, but returns the first node's report of a missing quorum.</summary>
    internal Task<Response> ProbeAsync(Request request, CancellationToken cancellationToken) =>
        new Call(this, connection, request, time, cancellationToken).RunAsync();

    /// <summary>Connects, and returns the node's response to a recent STATUS.</summary>
    internal Task<Response> GetStatusAsync(CancellationToken cancellationToken) => CallAsync(RecentStatus, cancellationToken);

    internal static bool IsWrite(Request request) => request.Verb == DoozerVerb.Transaction || IsUnsafeToRepeat(request);

    /// <inheritdoc/>
    public void Dispose() => reconnecting.Dispose();

    /// <summary>Only a transaction has an id with which the store detects a repetition.</summary>
    private static bool IsUnsafeToRepeat(Request sent) => sent.Verb is DoozerVerb.Set or DoozerVerb.Delete or DoozerVerb.Nop;

    private void Fail(string tried) => (outage ??= new(new(time, outageTimeout, connection.State.Progress))).Tried = tried;

    /// <summary>Connects. After nodes have refused a request, the others get one attempt, unless the call must persist.</summary>
    private async Task<CompatibleConnection> ConnectAsync(
        IEnumerable<string> refusers, bool mustPersist, CancellationToken cancellationToken)
    {
        await reconnecting.WaitAsync(cancellationToken);
        try
        {
            while (true)
            {
                await BackOffAsync(cancellationToken);
                string[] excluded = [.. refusers];
                try
                {
                    return await connection.ConnectAsync(excluded).WaitAsync(cancellationToken);
                }
                catch (CannotConnectException exception)
                    when (connection.HasReachedNode && (excluded.Length == 0 || (mustPersist && exception.Failures is [_, ..])))
                {
                    Fail(string.Join(", ", exception.Failures));
                }
            }
        }
        finally
        {
            reconnecting.Release();
        }
    }

    /// <summary>Pauses before each attempt of an outage but the first.</summary>
    private async Task BackOffAsync(CancellationToken cancellationToken)
    {
        if (connection.IsOpen || outage is not { } current)
        {
            return;
        }

        int attempt = current.Attempts++;
        if (attempt > 0)
        {
            await connection.State.Retry.PauseAsync(attempt - 1, current.Limit.Remaining, time, cancellationToken);
        }

        if (attempt > 0 && current.Limit.IsExpired)
        {
            throw new CommandException($"connection lost: no answer for {outageTimeout.TotalSeconds:0} s; tried {current.Tried}");
        }
    }

    /// <summary>The time since the last answer.</summary>
    private sealed record Outage(CallDeadline Limit)
    {
        public int Attempts { get; set; }

        public string Tried { get; set; } = "";
    }

    private sealed class Call(
        RawCaller caller, CommandConnection connection, Request request, TimeProvider time, CancellationToken cancellationToken)
        : RetriedCall<Response>(IsWrite(request))
    {
        private readonly List<string> readOnly = [];
        private CompatibleConnection node = null!;
        private long sentAt;
        private Response? _finalRefusal;

        /// <summary>Gets the nodes to avoid, or null if the request stays on a node that has no quorum.</summary>
        public QuorumRefusals? Refusals { get; init; }

        protected override async ValueTask PrepareAsync(int attempt)
        {
            if (!await TryConnectAsync())
            {
                _finalRefusal = Refusals!.Last;
                return;
            }

            connection.RequireCurrentRevision(request);
            cancellationToken.ThrowIfCancellationRequested();
            sentAt = time.GetTimestamp();
        }

        protected override Task<Response> SendAsync(int attempt)
        {
            if (_finalRefusal is not null)
            {
                return Task.FromResult(_finalRefusal);
            }

            bool isUnbounded = request.HasRev || request.Verb == DoozerVerb.Snapshot || IsUnsafeToRepeat(request);
            TimeSpan timeout = isUnbounded ? Timeout.InfiniteTimeSpan : AnswerTimeout;
            return ReferenceEquals(request, RecentStatus)
                ? node.GetStatusAsync(cancellationToken)
                : node.CallAsync(request, timeout, cancellationToken);
        }

        protected override DoozerErrorCode ErrorOf(Response reply) => TcpMessages.ToStatus(reply).Error;

        protected override bool OnReply(Response reply, bool settles)
        {
            caller.outage = null;
            if (IsWrite(request) && reply.ErrCode == ServerError.ReadOnly)
            {
                readOnly.Add($"{node.Wire.Address}");
                node.Wire.Dispose();
                return false;
            }

            bool lacksQuorum = ErrorOf(reply) == DoozerErrorCode.Unavailable;
            if (lacksQuorum && Refusals is not null && _finalRefusal is null)
            {
                Refusals.Add($"{node.Wire.Address}", reply);
                node.Wire.Dispose();
                return false;
            }

            if (lacksQuorum && Refusals is null && request.Verb != DoozerVerb.Follow)
            {
                connection.LeaveNode();
            }

            if (caller._refusals.Last is not null && !ReferenceEquals(request, RecentStatus))
            {
                // A later request may ask those nodes again.
                caller._refusals = new();
            }

            // A command reports a node's error instead of retrying, unless that would hide an unknown outcome.
            if (settles || !MayHaveHappened)
            {
                return true;
            }

            if (lacksQuorum)
            {
                // The node's text says that nothing was changed, which is true only of the last attempt.
                throw new CommandException("no node that was tried reaches a quorum");
            }

            throw ServerError.From(request, reply);
        }

        protected override bool OnLost(int attempt, Exception loss)
        {
            if (loss is not (ConnectionLostException or TimeoutException or NotSentException)
                || (MayHaveHappened && IsUnsafeToRepeat(request)))
            {
                return false;
            }

            // After a timeout, this also moves the node's other requests elsewhere.
            node.Wire.Dispose();
            if (request.Verb is DoozerVerb.Wait or DoozerVerb.Follow && time.GetElapsedTime(sentAt) >= ServedAfter)
            {
                caller.outage = null;
                connection.Notice.Reset();
            }

            bool isSilent = loss is TimeoutException || node.Wire.WasUnresponsive;
            caller.Fail($"{node.Wire.Address} ({(isSilent ? "unresponsive" : ConnectFailure.Describe(loss))})");
            return true;
        }

        protected override Exception? ExplainFailedWrite(Exception failure)
        {
            string refusal = ServerError.From(request, new Response { ErrCode = ServerError.ReadOnly }).Message;
            string tried = string.Join(", ", readOnly);
            return failure switch
            {
                OperationCanceledException when MayHaveHappened =>
                    new OutcomeUnknownException("interrupted before the response arrived"),
                CommandException or ConnectionLostException when MayHaveHappened => new OutcomeUnknownException(failure.Message),
                CannotConnectException { Failures: [] } => new ServerErrorException(ServerError.ReadOnly, refusal),
                CannotConnectException rest when readOnly.Count > 0 => new CommandException(
                    $"{refusal}; tried {tried}, and could not connect to {string.Join(", ", rest.Failures)}"),
                _ => null,
            };
        }

        /// <summary>Connects to a node that has not refused, and returns false if some have refused and none is left.</summary>
        private async Task<bool> TryConnectAsync()
        {
            IEnumerable<string> withoutQuorum = Refusals?.Addresses ?? [];
            while (Refusals is not { IsFinal: true })
            {
                try
                {
                    node = await caller.ConnectAsync(readOnly.Concat(withoutQuorum), MayHaveHappened, cancellationToken);
                }
                catch (CannotConnectException) when (Refusals is { Last: not null })
                {
                    Refusals.Finish();
                    break;
                }

                if (!withoutQuorum.Contains($"{node.Wire.Address}"))
                {
                    return true;
                }

                // Another request has opened this connection before the node's refusal was recorded.
                node.Wire.Dispose();
            }

            return false;
        }
    }
}
