using System.Threading.RateLimiting;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>Enforces the write rate and the storage quota of one access token on one node.</summary>
/// <remarks>
/// The quota is checked against the node's own replica, which lacks the writes in flight. A window bounds those until this node
/// has applied them, so the usage exceeds the quota by at most one window for each node.
/// </remarks>
internal sealed class TokenLimiter(
    string token, StoreRequests node, MemoryBudget memory, DoozerMetrics metrics, TimeProvider time, TimeSpan timeout)
{
    private const long MaxWindowBytes = 2 << 20;
    private const int WindowsPerQuota = 10;

    // The window is divided into a fixed number of permits, so that a change of the quota needs no new one.
    private const int WindowPermits = 1 << 20;

    // A leader deletes its published file, and marks and deletes its lock.
    private const int MaxReleaseChanges = 3;

    // The objects of a waiting write and of its caller.
    private const int WriteOverheadBytes = 1024;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private readonly string _author = AuthorName.OfToken(token);
    private readonly long _started = time.GetTimestamp();
    private readonly Lock _lock = new();
    private readonly TokenRate _rate = new();
    private readonly Lane _data = new(memory.CreateTokenAccount(new(token, IsCoordination: false)));
    private readonly Lane _coordination = new(memory.CreateTokenAccount(new(token, IsCoordination: true)));
    private (long At, long Used, long DataBytes)? _measured;

    /// <summary>Submits a write once the limits allow it, or rejects it.</summary>
    public async Task<WriteReply> WriteAsync(WriteRequest request, TokenLimits limits)
    {
        var transaction = request.Transaction;
        var priority = RatePriorityOf(transaction);
        var (slot, rejection) = await AdmitAsync(transaction, priority, limits);
        if (rejection is not null)
        {
            return rejection;
        }

        Revision written = default;
        try
        {
            var reply = await node.WriteAsync(token, request, CancellationToken.None);
            written = reply.Revision;
            if (limits.Rate is { } rate && reply.Error == DoozerErrorCode.RevisionMismatch)
            {
                Refund(priority, ChangesOf(transaction) - Math.Max(1, transaction.Else.Length), rate);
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

    /// <summary>A write bypasses the rate only if it deletes an existing file, which it cannot do repeatedly.</summary>
    private WriteClass RatePriorityOf(DoozerTransaction transaction)
    {
        if (!MemoryOwner.Of(token, transaction).IsCoordination)
        {
            return WriteClass.Data;
        }

        var view = node.Current;
        var deletesFile = transaction is { Then.Length: <= MaxReleaseChanges, Else: [] }
            && transaction.Then.Any(write => write.Kind == WriteKind.Delete && view.Stat(write.Path).IsFile);
        return deletesFile ? WriteClasses.Of(transaction) : WriteClass.Acquisition;
    }

    private async Task<(RateLimitLease? Slot, WriteReply? Rejection)> AdmitAsync(
        DoozerTransaction transaction, WriteClass priority, TokenLimits limits)
    {
        var lane = priority == WriteClass.Data ? _data : _coordination;
        var bytes = WriteOverheadBytes + transaction.SizeBytes;
        if (!lane.Waiting.TryReserve(bytes))
        {
            return (null, RejectConcurrency());
        }

        try
        {
            if (limits.Rate is { } rate && await PaceAsync(priority, ChangesOf(transaction), rate) is { } rejection)
            {
                return (null, rejection);
            }

            return limits.Quota is { } quota ? await EnterWindowAsync(transaction, lane, quota) : default;
        }
        finally
        {
            lane.Waiting.Release(bytes);
        }
    }

    private async Task<WriteReply?> PaceAsync(WriteClass priority, int changes, long rate)
    {
        (bool IsAdmitted, TimeSpan Delay) turn;
        lock (_lock)
        {
            turn = _rate.Reserve(time.GetElapsedTime(_started), priority, changes, rate);
        }

        if (!turn.IsAdmitted)
        {
            return Reject(
                "rate",
                $"exceeds its rate of {rate} changes per second",
                $"write less often, or ask an operator to run 'doozer access limit {token} --rate N'",
                turn.Delay);
        }

        if (turn.Delay > TimeSpan.Zero)
        {
            metrics.RecordTokenLimit(token, "delayed");
            await Task.Delay(turn.Delay, time);
        }

        return null;
    }

    private void Refund(WriteClass priority, int changes, long rate)
    {
        lock (_lock)
        {
            _rate.Refund(priority, changes, rate);
        }
    }

    private async Task<(RateLimitLease? Slot, WriteReply? Rejection)> EnterWindowAsync(
        DoozerTransaction transaction, Lane lane, long quota)
    {
        var bytes = QuotaGrowth.Max(transaction);
        if (bytes == 0 || WriteClasses.Of(transaction) == WriteClass.Release)
        {
            return default;
        }

        RateLimitLease slot;
        try
        {
            using var deadline = new CancellationTokenSource(timeout, time);
            slot = await lane.Window.AcquireAsync(PermitsOf(bytes, quota), deadline.Token);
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
        var isCurrent = true;
        var refusal = AdmissionPolicy.CheckQuota(view, transaction, _author, quota, () => MeasureData(view, out isCurrent));
        if (refusal is null)
        {
            return null;
        }

        var remedy = $"{refusal.Remedy}, or ask an operator to run 'doozer access limit {token} --quota SIZE'";
        return Reject("quota", refusal.Problem, remedy, isCurrent ? TimeSpan.Zero : RetryDelay) with { IsFull = true };
    }

    /// <summary>Returns the token's usage without coordination. That takes a scan, so a recent result is reused.</summary>
    private long MeasureData(StoreView view, out bool isCurrent)
    {
        var used = view.BytesOf(_author);
        lock (_lock)
        {
            if (_measured is not { } recent || time.GetElapsedTime(recent.At) >= RetryDelay)
            {
                recent = (time.GetTimestamp(), used, QuotaReserve.DataBytesOf(view, _author));
                _measured = recent;
            }

            isCurrent = recent.Used == used;
            return recent.DataBytes;
        }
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
        Reject("waiting", "has too many writes that wait for its rate or quota", "send fewer writes at a time", RetryDelay);

    private WriteReply Reject(string reason, string problem, string remedy, TimeSpan retryAfter)
    {
        metrics.RecordTokenLimit(token, reason);
        var view = node.Current;
        var detail = $"the access token '{token}' {problem}; nothing was changed; {remedy}";
        return new(DoozerErrorCode.LimitExceeded, detail, view.Revision, view.Position.Value)
        {
            RetryAfterMs = (int)retryAfter.TotalMilliseconds,
        };
    }

    /// <summary>The queues of either data or coordination. The memory account bounds the window's queue.</summary>
    private sealed record Lane(MemoryAccount Waiting)
    {
        public ConcurrencyLimiter Window { get; } = new(new() { PermitLimit = WindowPermits, QueueLimit = int.MaxValue });
    }
}
