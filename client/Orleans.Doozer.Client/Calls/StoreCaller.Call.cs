using Orleans.Doozer.Grains;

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
        private readonly ClusterConnection _connection = caller._connection;
        private Attempt<TReply> _sent = null!;
        private List<Attempt<TReply>>? _overdue;
        private string? _failure;

        /// <summary>Gets or sets whether the call waits for a revision. It is then silent, so its channel is probed.</summary>
        public bool Waits { get; set; }

        /// <summary>Gets the callback for each reply, with its channel.</summary>
        public Action<StoreCaller, TReply, int>? Replied { get; init; }

        protected override async ValueTask PrepareAsync(int attempt)
        {
            if (attempt > 0)
            {
                await BackOffAsync(attempt - 1).ConfigureAwait(false);
                return;
            }

            if (_connection.IsClosed)
            {
                throw caller.CreateFailure(deadline, null);
            }

            if (!_connection.Opened.IsCompleted)
            {
                await caller.RequireAsync(_connection.Opened, deadline, null, cancellationToken).ConfigureAwait(false);
                _connection.Advance(ConnectionStep.Open, caller._time.GetTimestamp());
            }

            if (!before.IsCompleted)
            {
                const string Reason = "an earlier watch has not started yet";
                await caller.RequireAsync(before, deadline, Reason, cancellationToken).ConfigureAwait(false);
            }
        }

        /// <summary>Makes one attempt, and extends its timeout while its channel has a large transfer in flight.</summary>
        protected override async Task<TReply> SendAsync(int attempt)
        {
            // If every reply takes longer than an attempt, retries alone would never succeed, and would only add to the load.
            _sent = _overdue?.Find(HasSettled) ?? send();
            var timeout = Waits && caller._options.AttemptTimeout < RevisionWait ? RevisionWait : caller._options.AttemptTimeout;
            while (true)
            {
                try
                {
                    return await WaitForReplyAsync(attempt, Min(timeout, deadline.Remaining)).ConfigureAwait(false);
                }
                catch (TimeoutException) when (
                    !_sent.Reply.IsCompleted && !deadline.IsExpired && caller._channels.HasLargeTransfer(_sent.Channel))
                {
                    // The reply is only delayed. It cannot be lost unless the connection closes.
                }
            }
        }

        protected override DoozerErrorCode ErrorOf(TReply reply) => statusOf(reply).Error;

        protected override bool OnReply(TReply reply, bool settles)
        {
            caller._channels.RecordReply(_sent.Channel);
            Replied?.Invoke(caller, reply, _sent.Channel);
            _failure = settles ? null : statusOf(reply).Detail;
            return settles;
        }

        protected override bool OnLost(int attempt, Exception loss)
        {
            if (!RetryPolicy.IsTransient(loss, cancellationToken))
            {
                return false;
            }

            caller._channels.RecordFailure(_sent.Channel);
            _failure = loss.Message;
            if (loss is TimeoutException)
            {
                // A node without a majority accepts requests but can answer only some of them.
                _failure = "a node did not answer in time, possibly because it cannot reach a majority";
                caller._transport.OnSilent();
                RememberOverdue();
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

        private bool HasSettled(Attempt<TReply> attempt) =>
            attempt.Reply.IsCompletedSuccessfully && Settles(ErrorOf(attempt.Reply.Result));

        /// <summary>Keeps the attempt that has timed out. The oldest ones are the most likely to be answered first.</summary>
        private void RememberOverdue()
        {
            const int MaxOverdue = 16;
            _overdue ??= [];
            _overdue.RemoveAll(attempt => attempt.Reply.IsCompleted && !HasSettled(attempt));
            if (_overdue.Count < MaxOverdue)
            {
                _overdue.Add(_sent);
            }
        }

        private async Task BackOffAsync(int attempt)
        {
            caller._lastError = _failure;
            if (_connection.GetShutdownReason() is { } end)
            {
                _connection.Close(end);
            }

            if (!_connection.Refused.IsCompleted)
            {
                await caller._retryPolicy.BackOffAsync(attempt, cancellationToken, deadline.Remaining).ConfigureAwait(false);
                var reconnecting = _connection.IsClosed ? Task.CompletedTask : caller._transport.ReconnectAsync();
                await caller.WaitAsync(reconnecting, deadline, cancellationToken).ConfigureAwait(false);
            }

            if (deadline.IsExpired || _connection.Refused.IsCompleted)
            {
                throw caller.CreateFailure(deadline, _failure);
            }
        }

        /// <summary>Times out early if the channel answers nothing, because its gateway is paused or partitioned.</summary>
        private async Task<TReply> WaitForReplyAsync(int attempt, TimeSpan timeout)
        {
            var (reply, policy, pool) = (_sent.Reply, caller._retryPolicy, caller._channels);
            var (silence, started) = (policy.GetSilenceTimeout(attempt), caller._time.GetTimestamp());
            try
            {
                var waiting = Waits
                    ? policy.WaitAsync(reply, _ => pool.IsAliveAsync(_sent.Channel, silence), silence, timeout, cancellationToken)
                    : reply.WaitAsync(Min(silence, timeout), caller._time, cancellationToken);
                return await waiting.ConfigureAwait(false);
            }
            catch (TimeoutException) when (!Waits
                && (reply.IsCompletedSuccessfully || (silence < timeout && pool.HasAnsweredSince(_sent.Channel, started))))
            {
                // The silence timeout exceeds the attempt's timeout after several retries and near the call's deadline.
                return await policy.WaitAsync(reply, timeout - Min(silence, timeout), cancellationToken).ConfigureAwait(false);
            }
            catch (Exception) when (!reply.IsCompleted)
            {
                RetryPolicy.Abandon(reply);
                throw;
            }
        }
    }
}
