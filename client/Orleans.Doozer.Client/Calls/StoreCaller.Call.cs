using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <content>The attempts of one typed call, with their timeouts.</content>
internal sealed partial class StoreCaller
{
    /// <summary>One call. <paramref name="send"/> starts an attempt, once <paramref name="before"/> has completed.</summary>
    private sealed class Call<TReply>(
        StoreCaller caller, bool isWrite, Func<Attempt<TReply>> send, Func<TReply, ReadStatus> statusOf, Task before,
        CallDeadline deadline, CancellationToken cancellationToken)
        : RetriedCall<TReply>(isWrite)
    {
        private const double ProbeShare = 0.95;
        private readonly ClusterConnection _connection = caller._connection;
        private Attempt<TReply> _sent = null!;

        // Completes with the first attempt that settles the call after it has timed out. It is null until one times out.
        private TaskCompletionSource<Attempt<TReply>>? _late;
        private bool _wasSilent;
        private bool _hasMoved;
        private string? _failure;

        // The deadline can cut the last attempt short, and that timeout must not hide a limit that the last reply named.
        private string? _limit;

        /// <summary>Gets the request of a read.</summary>
        public object? Request { get; init; }

        /// <summary>Gets whether the call waits for a revision. It is then silent, so its channel is probed.</summary>
        public bool Waits { get; init; }

        /// <summary>Gets whether an isolated node can answer the call.</summary>
        public bool IsLocal { get; init; }

        /// <summary>Gets the callback for each reply, with its channel.</summary>
        public Action<StoreCaller, TReply, ChannelState>? Replied { get; init; }

        private bool HasLateReply => _late is { Task.IsCompleted: true };

        protected override async ValueTask PrepareAsync(int attempt)
        {
            if (attempt > 0)
            {
                var pauses = attempt - 1;
                do
                {
                    await BackOffAsync(pauses++).ConfigureAwait(false);
                }
                while (!HasLateReply && !TryAdmitResend());

                return;
            }

            cancellationToken.ThrowIfCancellationRequested();
            if (_connection.IsClosed)
            {
                throw caller.CreateFailure(deadline, null);
            }

            if (!_connection.Opened.IsCompleted)
            {
                await caller.RequireAsync(_connection.Opened, deadline, null, cancellationToken).ConfigureAwait(false);
                _connection.Progress.Advance(ConnectionStep.Open, caller._time.GetTimestamp());
            }

            if (!before.IsCompleted)
            {
                const string Reason = "an earlier watch has not started yet";
                await caller.RequireAsync(before, deadline, Reason, cancellationToken).ConfigureAwait(false);
            }
        }

        /// <summary>Makes one attempt, which the late reply to an earlier one can overtake.</summary>
        protected override async Task<TReply> SendAsync(int attempt)
        {
            if (HasLateReply)
            {
                return await TakeLateReplyAsync().ConfigureAwait(false);
            }

            var started = caller._time.GetTimestamp();
            _sent = send();
            _sent.StartedAt = started;
            var reply = WaitForReplyAsync(_sent, attempt);
            if (_late is null || await Task.WhenAny(_late.Task, reply).ConfigureAwait(false) == reply)
            {
                return await reply.ConfigureAwait(false);
            }

            reply.Abandon();
            _sent.Reply.Abandon();
            return await TakeLateReplyAsync().ConfigureAwait(false);
        }

        protected override DoozerErrorCode ErrorOf(TReply reply) => statusOf(reply).Error;

        protected override bool OnReply(TReply reply, bool settles)
        {
            // Concurrent calls must not all write to the same memory.
            if (caller.Rejection is not null)
            {
                caller.Rejection = null;
            }

            var channel = _sent.Channel!;
            if (settles)
            {
                caller._budget.RecordSuccess();
            }
            else
            {
                caller._channels.RecordFailure(channel, _sent.StartedAt);
                _failure = statusOf(reply).Detail;
                _limit = ErrorOf(reply) == DoozerErrorCode.LimitExceeded ? _failure : null;
            }

            Replied?.Invoke(caller, reply, channel);
            return settles;
        }

        protected override bool OnLost(int attempt, Exception loss)
        {
            if (!RetryPolicy.IsTransient(loss, cancellationToken))
            {
                // The silence of a waiting read is normal, and its probes report on its node.
                if (loss is OperationCanceledException && !Waits)
                {
                    _ = ObserveCanceledAsync(_sent);
                }

                return false;
            }

            caller._channels.RecordFailure(_sent.Channel, _sent.StartedAt);
            _failure = loss.Message;
            caller.Rejection = loss is TimeoutException or IOException or ConnectionLostException ? null : loss.Message;
            if (loss is TimeoutException)
            {
                // A node without a majority accepts requests but can answer only some of them.
                _failure = "a node did not answer in time, possibly because it cannot reach a majority";
                caller._transport.OnSilent();
                _wasSilent = _sent.Channel is { } channel && caller._channels.IsSilent(channel, IsLocal);
                _late ??= new();
                _ = ObserveLateReplyAsync(_sent, _late);
            }

            // Silos may differ, so every channel is tried. If the store was seen before, retries continue until the deadline.
            var isLast = attempt + 1 >= caller._options.FrontDoors && caller._storeState.Revision == default;
            return loss is StoreMissingException && isLast ? throw DoozerException.From(DoozerErrorCode.Other, _failure) : true;
        }

        protected override Exception? ExplainFailedWrite(Exception failure) => failure switch
        {
            DoozerException { Code: DoozerErrorCode.Unavailable or DoozerErrorCode.AccessDenied } or ObjectDisposedException
                when MayHaveHappened => DoozerException.From(
                    DoozerErrorCode.OutcomeUnknown, $"the write may or may not have happened; read the file: {failure.Message}"),
            DoozerException { Code: DoozerErrorCode.Unavailable or DoozerErrorCode.AccessDenied } refusal =>
                DoozerException.From(refusal.Code, $"nothing was changed: {failure.Message}"),
            _ => null,
        };

        private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

        /// <summary>Keeps waiting for an attempt that has timed out, as a slow store answers the oldest one first.</summary>
        private async Task ObserveLateReplyAsync(Attempt<TReply> attempt, TaskCompletionSource<Attempt<TReply>> late)
        {
            await ((Task)attempt.Reply).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempt.Reply.IsCompletedSuccessfully && Settles(ErrorOf(await attempt.Reply.ConfigureAwait(false))))
            {
                late.TrySetResult(attempt);
            }
        }

        /// <summary>Counts a canceled attempt against its node if it is still unanswered after the silence timeout.</summary>
        private async Task ObserveCanceledAsync(Attempt<TReply> attempt)
        {
            var rest = caller._options.SilenceTimeout - caller._time.GetElapsedTime(attempt.StartedAt);
            if (rest > TimeSpan.Zero)
            {
                await ((Task)attempt.Reply).WaitAsync(rest, caller._time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (!attempt.Reply.IsCompleted && attempt.Channel is { HasLargeTransfer: false } channel && !HasProgressed(attempt))
            {
                caller._channels.RecordFailure(channel, attempt.StartedAt);
            }
        }

        private bool HasProgressed(Attempt<TReply> attempt) => attempt.Channel?.ProgressedAt(IsLocal) > attempt.StartedAt;

        private async Task<TReply> TakeLateReplyAsync()
        {
            _sent = await _late!.Task.ConfigureAwait(false);
            return await _sent.Reply.ConfigureAwait(false);
        }

        /// <summary>Decides whether the request may be sent again now, and charges the budget unless that is free.</summary>
        private bool TryAdmitResend()
        {
            // An attempt that was rejected, or whose connection has closed, no longer adds to any load.
            if (_sent.Reply.IsCompleted || Request == RouteQuery || UrgentRequests.Includes(Request))
            {
                return true;
            }

            return TryMove() || caller._budget.TrySpend(caller._time.GetTimestamp());
        }

        /// <summary>Uses the call's one free move from a silent node to one that has served since.</summary>
        private bool TryMove()
        {
            if (_hasMoved || _sent.Channel is not { } channel)
            {
                return false;
            }

            if (!_wasSilent && caller._channels.IsSilent(channel, IsLocal))
            {
                // The node was only slow when the attempt timed out, and its replies may have ended its exclusion.
                _wasSilent = true;
                caller._channels.RecordFailure(channel, _sent.StartedAt);
            }

            _hasMoved = caller._channels.IsInMinority(channel.Health)
                || (_wasSilent && caller._channels.IsOvertaken(channel, _sent.StartedAt, IsLocal));
            return _hasMoved;
        }

        /// <summary>Returns a task that also completes when a late reply settles the call.</summary>
        private Task OrLateReply(Task wait) => _late is null ? wait : Task.WhenAny(_late.Task, wait).Unwrap();

        private async Task BackOffAsync(int attempt)
        {
            caller._lastError = _failure;
            if (_connection.GetShutdownReason() is { } end)
            {
                _connection.Close(end);
            }

            if (!_connection.Refused.IsCompleted)
            {
                var pause = caller._retryPolicy.BackOffAsync(attempt, cancellationToken, deadline.Remaining);
                await OrLateReply(pause).ConfigureAwait(false);
                var reconnecting = _connection.IsClosed ? Task.CompletedTask : caller._transport.ReconnectAsync();
                await caller.WaitAsync(OrLateReply(reconnecting), deadline, cancellationToken).ConfigureAwait(false);
            }

            if (!HasLateReply && (deadline.IsExpired || _connection.Refused.IsCompleted))
            {
                throw caller.CreateFailure(deadline, _limit ?? _failure);
            }
        }

        /// <summary>Waits for a reply, and decides after each silence timeout whether the attempt can still succeed.</summary>
        private async Task<TReply> WaitForReplyAsync(Attempt<TReply> sent, int attempt)
        {
            var options = caller._options;
            var timeout = Waits && options.AttemptTimeout < RevisionWait ? RevisionWait : options.AttemptTimeout;
            var silence = caller._retryPolicy.GetSilenceTimeout(attempt);
            var waited = TimeSpan.Zero;

            // A timer below one millisecond expires synchronously, so the loop would spin.
            var interval = TimeSpan.FromTicks(Math.Max(Min(options.SilenceTimeout, timeout).Ticks, TimeSpan.TicksPerMillisecond));
            while (true)
            {
                var step = Min(waited == TimeSpan.Zero ? interval : Min(interval, timeout - waited), deadline.Remaining);
                await ((Task)sent.Reply).WaitAsync(step, caller._time, cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (sent.Reply.IsCompleted)
                {
                    return await sent.Reply.ConfigureAwait(false);
                }

                sent.Reply.Abandon();
                cancellationToken.ThrowIfCancellationRequested();
                if (deadline.IsExpired || HasLateReply || IsStranded(sent))
                {
                    throw new TimeoutException();
                }

                // During a large transfer, the reply is only delayed. It cannot be lost unless the connection closes.
                waited = sent.Channel is { HasLargeTransfer: true } ? TimeSpan.Zero : waited + step;
                if (waited >= timeout || (waited >= silence && !IsResponsive(sent, silence)))
                {
                    throw new TimeoutException();
                }

                if (!IsLocal && sent.Channel is { } channel)
                {
                    caller._channels.Verify(channel);
                }
            }
        }

        /// <summary>Determines whether a delayed attempt's channel responds. A waiting read needs probes for that.</summary>
        private bool IsResponsive(Attempt<TReply> sent, TimeSpan silence)
        {
            if (!Waits)
            {
                return HasProgressed(sent);
            }

            if (sent.Probe is { IsCompleted: false })
            {
                return true;
            }

            if (sent.Probe?.Result == false)
            {
                return false;
            }

            // The probe's timer must expire before the check that follows it.
            sent.Probe = caller._channels.IsAliveAsync(sent.Channel!, silence * ProbeShare);
            return true;
        }

        // A delayed local read moves too, because it may be queued behind calls that the node cannot complete.
        private bool IsStranded(Attempt<TReply> sent) => sent.Channel is { } channel && caller._channels.IsInMinority(channel.Health);
    }
}
