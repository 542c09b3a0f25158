using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Runtime.Tests.Access;

public sealed class TokenLimiterTests : IAsyncLifetime
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TokenLimits OnePerSecond = new(Rate: 1);
    private static readonly LeaseId Lease = new(7);
    private static readonly DoozerWrite Nop = new(WriteKind.Nop, "/");
    private readonly FakeTimeProvider _time = new();
    private readonly StallableStore _store = new();
    private readonly DoozerMetrics _metrics = new();
    private readonly MeterListener _listener = new();
    private readonly ConcurrentQueue<object?> _reasons = [];
    private readonly TokenLimiter _limiter;

    public TokenLimiterTests()
    {
        // With this heap, the waiting writes of a token may take 1 MiB.
        _limiter = new("shop", _store.Node, new(new(), memory: 64 << 20), _metrics, _time, Second);
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Scope == _metrics)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((_, _, tags, _) => _reasons.Enqueue(tags[1].Value));
        _listener.Start();
    }

    public Task InitializeAsync() => _store.SetAsync(Lease.Path, LeaseFile.Format(TimeSpan.FromHours(1), "worker"));

    public async Task DisposeAsync()
    {
        _listener.Dispose();
        _metrics.Dispose();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task Rate_BurstIsUsed_DelaysOneWriteAndRejectsTheNext()
    {
        await AcceptAsync(OnePerSecond, Nop, Nop);

        var delayed = WriteAsync(OnePerSecond, Data("/late", 200));
        Assert.Equal(2_000, await RejectAsync(OnePerSecond, Nop));
        await AcceptAsync(TokenLimits.None, Nop);
        Assert.Null(_store.Node.Current.GetEntry("/late"));

        _time.Advance(Second);
        Assert.Equal(DoozerErrorCode.None, (await delayed).Error);
        Assert.Equal(["delayed", "rate"], _reasons);
    }

    [Theory]
    [InlineData(true, 10, 4, 10)]
    [InlineData(true, 4, 10, 10)]
    [InlineData(false, 10, 4, 4)]
    [InlineData(false, 10, 0, 1)]
    public async Task Rate_Transaction_CostsItsLongerBranchUnlessItsConditionFails(bool holds, int then, int otherwise, int cost)
    {
        var condition = new DoozerCompare(holds ? Lease.Path : "/missing", CompareKind.Exists);
        await CommitAsync(OnePerSecond, new([condition], Repeat(Nop, then), Repeat(Nop, otherwise)));

        // Locks are not delayed by data, so they can raise the debt until a rejection reveals it.
        await AcceptAsync(OnePerSecond, Repeat(Lock("a", 200), 4));
        Assert.Equal((cost + 3) * 1_000, await RejectAsync(OnePerSecond, Nop));
    }

    [Fact]
    public async Task Rate_AcquisitionFailsItsCondition_IsRefunded()
    {
        await CommitAsync(OnePerSecond, new([new("/missing", CompareKind.Exists)], Repeat(Lock("a", 200), 10), []));

        await AcceptAsync(OnePerSecond, Lock("a", 200));
    }

    [Fact]
    public async Task Rate_IsExhausted_PassesOnlyARealRelease()
    {
        await AcceptAsync(OnePerSecond, Repeat(Lock("a", 200), 10));
        var release = new DoozerWrite(WriteKind.Delete, "/lock/a/1");
        var missing = new DoozerWrite(WriteKind.Delete, "/lock/b/1");

        await RejectAsync(OnePerSecond, Lock("a", 200));
        await RejectAsync(OnePerSecond, missing);
        await RejectAsync(OnePerSecond, release, missing, missing, missing);
        Assert.Equal(DoozerErrorCode.LimitExceeded, (await CommitAsync(OnePerSecond, new([], [release], [missing]))).Error);
        await AcceptAsync(OnePerSecond, release, missing, missing);
    }

    [Fact]
    public async Task Quota_FilledExactly_RejectsOnlyGrowth()
    {
        var limits = new TokenLimits(Quota: 1_000);
        await AcceptAsync(limits, Data("/a", 600));
        Assert.Equal(0, await RejectAsync(limits, Data("/b", 401)));
        await AcceptAsync(limits, Data("/b", 400));

        var lowered = new TokenLimits(Quota: 1);
        await AcceptAsync(lowered, Data("/a", 600));
        await RejectAsync(lowered, Data("/a", 601));
        await AcceptAsync(lowered, new DoozerWrite(WriteKind.Delete, "/a"));
    }

    [Fact]
    public async Task Quota_DiskStalls_AdmitsATenthOfItAtOnceAndStillPassesLocksAndDeletions()
    {
        var limits = new TokenLimits(Quota: 10_240);
        _store.Stall();
        DoozerWrite[] writes = [Data("/a", 512), Data("/b", 512), Data("/c", 200), Lock("a", 200), new(WriteKind.Delete, "/x")];
        var replies = writes.Select(write => WriteAsync(limits, write)).ToList();

        _time.Advance(Second);
        _store.Resume();

        var errors = (await Task.WhenAll(replies)).Select(reply => reply.Error);
        Assert.Equal([default, default, DoozerErrorCode.Unavailable, default, default], errors);
    }

    [Fact]
    public async Task Quota_ConcurrentWritesWouldExceedIt_ChecksEachAfterTheOneBefore()
    {
        var limits = new TokenLimits(Quota: 1_000);
        _store.Stall();
        var first = AcceptAsync(limits, Data("/a", 600));
        var second = RejectAsync(limits, Data("/b", 600));
        _store.Resume();

        await Task.WhenAll(first, second);
        Assert.Equal(["quota"], _reasons);
    }

    [Fact]
    public async Task WaitingWrites_FillTheTokensMemory_RejectMoreUntilTheyPass()
    {
        await AcceptAsync(OnePerSecond, Nop, Nop);
        var waiting = AcceptAsync(OnePerSecond, Data("/a", 512 << 10));

        Assert.Equal(100, await RejectAsync(TokenLimits.None, Data("/b", 512 << 10)));

        _time.Advance(Second);
        await waiting;
        await AcceptAsync(TokenLimits.None, Data("/b", 512 << 10));
    }

    [Theory]
    [InlineData(0, 2_000)]
    [InlineData(1_000, 1_000)]
    [InlineData(3_000, 1_000)]
    public async Task Quota_WhateverDataHasUsed_LeavesAReserveForLocks(int dataBytes, int room)
    {
        var limits = new TokenLimits(Quota: 1_000);
        await _store.SetAsync("/lock/foreign/1", []);
        await AcceptAsync(TokenLimits.None, dataBytes > 0 ? Data("/a", dataBytes) : Nop, Lock("a", 300));

        Assert.Equal(0, await RejectAsync(limits, Lock("b", room - 299)));
        await AcceptAsync(limits, Lock("b", room - 300));
    }

    [Fact]
    public async Task Quota_DataGrewSinceItWasMeasured_AsksForARetryThatSucceeds()
    {
        var limits = new TokenLimits(Quota: 1_000);
        await AcceptAsync(TokenLimits.None, Data("/a", 3_000));
        await AcceptAsync(limits, Lock("a", 200));
        await AcceptAsync(TokenLimits.None, Data("/b", 3_000));

        _time.Advance(TimeSpan.FromMilliseconds(await RejectAsync(limits, Lock("b", 200))));

        await AcceptAsync(limits, Lock("b", 200));
    }

    [Theory]
    [InlineData(WriteKind.Set, "/new", 0, 104)]
    [InlineData(WriteKind.Set, "/foreign", 0, 108)]
    [InlineData(WriteKind.Set, "/own", 106, 10)]
    [InlineData(WriteKind.Set, "/own", 0, 0)]
    [InlineData(WriteKind.Delete, "/own", 0, 0)]
    [InlineData(WriteKind.Append, "/log", 5, 126)]
    [InlineData(WriteKind.Add, "/sum", 1, 104 + CounterFile.MaxBytes)]
    public async Task Growth_OfAWriteInEitherBranch_IsWhatTheTokenWillOwnInAddition(WriteKind kind, string path, int bytes, int growth)
    {
        await _store.SetAsync("/foreign", [1]);
        await AcceptAsync(TokenLimits.None, Data("/own", 200));
        DoozerWrite[] writes = [Data("/twice", 900), new(kind, path, new byte[bytes]), Data("/twice", 200)];

        Assert.All<DoozerTransaction>([new([], writes, []), new([], [], writes)], transaction =>
        {
            Assert.Equal(200 + growth, QuotaGrowth.In(_store.Node.Current, transaction, AuthorName.OfToken("shop")));
            Assert.InRange(QuotaGrowth.Max(transaction), 1_100 + growth, 1_400);
        });
    }

    [Theory]
    [InlineData(nameof(WriteClass.Acquisition), 64)]
    [InlineData(nameof(WriteClass.Completion), 256)]
    public void Reserve_OfALargeQuota_IsBounded(string priority, long kibibytes) =>
        Assert.Equal(kibibytes << 10, Ceiling.Of(Enum.Parse<WriteClass>(priority))!.QuotaReserveOf(1 << 30));

    private static DoozerWrite[] Repeat(DoozerWrite write, int count) => [.. Enumerable.Repeat(write, count)];

    private static DoozerWrite Data(string path, int cost) => new(WriteKind.Set, path, new byte[cost - TokenLimits.SizeOf(path, 0)]);

    private static DoozerWrite Lock(string name, int cost) => Data($"/lock/{name}/1", cost) with { Lease = Lease };

    private async Task AcceptAsync(TokenLimits limits, params DoozerWrite[] writes) =>
        Assert.Equal(DoozerErrorCode.None, (await WriteAsync(limits, writes)).Error);

    // Returns the milliseconds after which the client should retry.
    private async Task<int> RejectAsync(TokenLimits limits, params DoozerWrite[] writes)
    {
        var reply = await WriteAsync(limits, writes);
        Assert.Equal(DoozerErrorCode.LimitExceeded, reply.Error);
        return reply.RetryAfterMs;
    }

    private Task<WriteReply> WriteAsync(TokenLimits limits, params DoozerWrite[] writes) => CommitAsync(limits, new([], writes, []));

    private Task<WriteReply> CommitAsync(TokenLimits limits, DoozerTransaction transaction)
    {
        var request = new WriteRequest(_store.Node.NewRequestId(), transaction) { Author = AuthorName.OfToken("shop") };
        return _limiter.WriteAsync(request, limits).WaitAsync(TestTimes.Hang);
    }
}
