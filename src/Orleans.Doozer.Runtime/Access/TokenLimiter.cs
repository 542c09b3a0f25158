using System.Diagnostics.CodeAnalysis;
using System.Threading.RateLimiting;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>Enforces the write rate and the storage quota of one access token on one node.</summary>
/// <remarks>
/// The quota is checked against the node's own replica, which lacks the writes in flight. A window bounds those until this node
/// has applied them, so the usage exceeds the quota by at most one window for each node.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "A write may outlive the limiter; the window holds only memory.")]
internal sealed class TokenLimiter(
    string token, StoreNode node, MemoryAccount waiting, DoozerMetrics metrics, TimeProvider time, TimeSpan timeout)
{
    private const long MaxWindowBytes = 2 << 20;
    private const int WindowsPerQuota = 10;

    // The window is divided into a fixed number of permits, so that a change of the quota needs no new one.
    private const int WindowPermits = 1 << 20;

    // The objects of a waiting write and of its caller.
    private const int WriteOverheadBytes = 1024;

    private readonly string _author = AuthorName.OfToken(token);
    private readonly long _started = time.GetTimestamp();
    private readonly Lock _lock = new();
    private readonly RateSchedule _schedule = new();

    // The memory account bounds the queue.
    private readonly ConcurrencyLimiter _window = new(new() { PermitLimit = WindowPermits, QueueLimit = int.MaxValue });

    /// <summary>Submits a write once the limits allow it, or rejects it.</summary>
    public async Task<WriteReply> WriteAsync(WriteRequest request, TokenLimits limits)
    {
        var transaction = request.Transaction;
        var (slot, rejection) = await AdmitAsync(transaction, limits);
        if (rejection is not null)
        {
            return rejection;
        }

        Revision written = default;
        try
        {
            var reply = await node.WriteAsync(request, CancellationToken.None);
            written = reply.Revision;
            if (limits.Rate is { } rate && reply.Error == DoozerErrorCode.RevisionMismatch)
            {
                Refund(ChangesOf(transaction) - Math.Max(1, transaction.Else.Length), rate);
            }

            return reply;
        }
        finally
        {
            _ = ReleaseAsync(slot, written);
        }
    }

    // Every change takes a revision of the history. A write without changes still takes a place in the log.
    private static int ChangesOf(DoozerTransaction transaction) =>
        Math.Max(1, Math.Max(transaction.Then.Length, transaction.Else.Length));

    private static int PermitsOf(long bytes, long quota)
    {
        var window = Math.Clamp(quota / WindowsPerQuota, 1, MaxWindowBytes);
        return (int)Math.Min(WindowPermits, ((bytes * WindowPermits) + window - 1) / window);
    }

    private async Task<(RateLimitLease? Slot, WriteReply? Rejection)> AdmitAsync(DoozerTransaction transaction,
        TokenLimits limits)
    {
        var memory = WriteOverheadBytes + transaction.SizeBytes;
        if (!waiting.TryReserve(memory))
        {
            return (null, RejectConcurrency());
        }

        try
        {
            if (limits.Rate is { } rate && !await TryPaceAsync(ChangesOf(transaction), rate))
            {
                return (null, Reject(
                    "rate",
                    $"exceeds its rate of {rate} changes per second",
                    $"write less often, or ask an operator to run 'doozer access limit {token} --rate N'"));
            }

            return limits.Quota is { } quota ? await EnterWindowAsync(transaction, quota) : default;
        }
        finally
        {
            waiting.Release(memory);
        }
    }

    private async Task<bool> TryPaceAsync(int changes, long rate)
    {
        TimeSpan? delay;
        lock (_lock)
        {
            delay = _schedule.TryReserve(time.GetElapsedTime(_started), changes, rate);
        }

        if (delay > TimeSpan.Zero)
        {
            metrics.RecordTokenLimit(token, "delayed");
            await Task.Delay(delay.Value, time);
        }

        return delay is not null;
    }

    private void Refund(int changes, long rate)
    {
        lock (_lock)
        {
            _schedule.Refund(changes, rate);
        }
    }

    private async Task<(RateLimitLease? Slot, WriteReply? Rejection)> EnterWindowAsync(DoozerTransaction transaction, long quota)
    {
        var bytes = QuotaGrowth.Max(transaction);
        if (bytes == 0)
        {
            return default;
        }

        RateLimitLease slot;
        try
        {
            using var deadline = new CancellationTokenSource(timeout, time);
            slot = await _window.AcquireAsync(PermitsOf(bytes, quota), deadline.Token);
        }
        catch (OperationCanceledException)
        {
            var detail = $"this node has not applied earlier writes of the access token '{token}' in time; nothing was changed";
            return (null, new(DoozerErrorCode.Unavailable, detail, default, 0));
        }

        var rejection = slot.IsAcquired ? CheckQuota(transaction, quota) : RejectConcurrency();
        if (rejection is null)
        {
            return (slot, null);
        }

        slot.Dispose();
        return (null, rejection);
    }

    private WriteReply? CheckQuota(DoozerTransaction transaction, long quota)
    {
        var view = node.Current;
        var growth = QuotaGrowth.In(view, transaction, _author);
        var used = view.BytesOf(_author);
        return growth == 0 || used + growth <= quota ? null : Reject(
            "quota",
            $"uses {used} bytes, and {growth} more would exceed its quota of {quota} bytes",
            $"delete some of its files, or ask an operator to run 'doozer access limit {token} --quota SIZE'");
    }

    private async Task ReleaseAsync(RateLimitLease? slot, Revision written)
    {
        if (slot is null)
        {
            return;
        }

        using (slot)
        {
            await node.WaitForAsync(written, CancellationToken.None);
        }
    }

    private WriteReply RejectConcurrency() =>
        Reject("waiting", "has too many writes that wait for its rate or quota", "send fewer writes at a time");

    private WriteReply Reject(string reason, string problem, string remedy)
    {
        metrics.RecordTokenLimit(token, reason);
        var view = node.Current;
        var detail = $"the access token '{token}' {problem}; nothing was changed; {remedy}";
        return new(DoozerErrorCode.LimitExceeded, detail, view.Revision, view.Position.Value);
    }
}
