using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Client.Tests;

public sealed class ValidityTests
{
    [Fact]
    public void Confirm_AnOlderRequestIsAnsweredLast_KeepsTheLaterDeadline()
    {
        var time = new FakeTimeProvider();
        var first = time.GetTimestamp();
        var validity = new Validity(TimeSpan.FromSeconds(8), first, time);
        time.Advance(TimeSpan.FromSeconds(3));

        validity.Confirm(time.GetTimestamp());
        validity.Confirm(first);

        time.Advance(TimeSpan.FromSeconds(7));
        Assert.False(validity.Lost.IsCancellationRequested);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(validity.Lost.IsCancellationRequested);
    }

    [Fact]
    public void Lose_TheCallbackOfALockBlocks_CancelsAllLocksBeforeItReturns()
    {
        var time = new FakeTimeProvider();
        var lease = new Validity(TimeSpan.FromDays(1), time.GetTimestamp(), time);
        var locks = Enumerable.Range(0, 3).Select(_ => lease.CreateChild(time.GetTimestamp())).ToList();
        var gate = new TaskCompletionSource();
        locks[1].Lost.Register(() => SpinWait.SpinUntil(() => gate.Task.IsCompleted, TestTimes.Hang));

        _ = lease.LoseAsync();

        var canceled = locks.Count(each => each.Lost.IsCancellationRequested);
        gate.SetResult();
        Assert.Equal(locks.Count, canceled);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Expire_CallbacksOccupyAllThreads_CancelsTheOtherLocksWithoutMoreThreads()
    {
        var now = TimeProvider.System.GetTimestamp();
        var lease = new Validity(TimeSpan.FromDays(1), now, TimeProvider.System);
        var calls = Enumerable.Range(0, 500).Select(_ => new TaskCompletionSource<bool>()).ToList();
        var all = Task.WhenAll(calls.Select(call => call.Task));
        calls.ForEach(call => lease.CreateChild(now).Lost.Register(() =>
        {
            var isDedicated = !Thread.CurrentThread.IsThreadPoolThread;
            call.SetResult(isDedicated);
            SpinWait.SpinUntil(() => !isDedicated || all.IsCompleted, TestTimes.Hang);
        }));

        lease.Expire();

        var dedicated = (await all.WaitAsync(TestTimes.Hang)).Count(isDedicated => isDedicated);
        Assert.InRange(dedicated, 1, DedicatedTimers.MaxCallbackThreads);
    }

    [Fact]
    public async Task Expire_TheCallbackOfEachLockBlocks_CancelsAllLocksOutsideThePool()
    {
        var now = TimeProvider.System.GetTimestamp();
        var lease = new Validity(TimeSpan.FromDays(1), now, TimeProvider.System);
        var calls = Enumerable.Range(0, 5).Select(_ => new TaskCompletionSource<bool>()).ToList();
        var all = Task.WhenAll(calls.Select(call => call.Task));
        calls.ForEach(call => lease.CreateChild(now).Lost.Register(() =>
        {
            call.SetResult(Thread.CurrentThread.IsThreadPoolThread);
            SpinWait.SpinUntil(() => all.IsCompleted, TestTimes.Hang);
        }));

        lease.Expire();

        Assert.DoesNotContain(true, await all.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public void Child_OfALostLeaseOrConfirmedTooLongAgo_IsLostImmediately()
    {
        var time = new VirtualTime();
        var old = time.GetTimestamp();
        time.Advance(TimeSpan.FromSeconds(9));
        var lease = new Validity(TimeSpan.FromSeconds(8), time.GetTimestamp(), time);

        Assert.True(lease.CreateChild(old).Lost.IsCancellationRequested);
        Assert.False(lease.Lost.IsCancellationRequested);
        lease.Expire();
        Assert.True(lease.CreateChild(time.GetTimestamp()).Lost.IsCancellationRequested);
    }

    [Fact]
    public void Confirm_AfterTheStoreReportedTheLoss_IsIgnored()
    {
        var time = new VirtualTime();
        var validity = new Validity(TimeSpan.FromSeconds(8), time.GetTimestamp(), time);
        time.Advance(TimeSpan.FromSeconds(3));

        validity.Expire();
        validity.Confirm(time.GetTimestamp());

        Assert.Equal(TimeSpan.FromSeconds(3), validity.Age);
    }

    [Fact]
    public void Expire_ACallbackOfALockIsOverdue_ReportsAStallUntilItReturns()
    {
        var time = new VirtualTime();
        var stalls = new StallMonitor(time, _ => { });
        var held = new Validity(null, time.GetTimestamp(), time, stalls: stalls).CreateChild(time.GetTimestamp());
        string? stall = null;
        held.Lost.Register(() =>
        {
            time.Advance(StallMonitor.CallbackLimit);
            stall = stalls.Describe();
        });

        held.Expire();

        Assert.NotNull(stall);
        Assert.Null(stalls.Describe());
    }

    /// <summary>A client relies on 80% of a lease's time, and must cancel its token before another holder can follow.</summary>
    [Theory]
    [InlineData(800, 100)]
    [InlineData(48_000, 1_000)]
    public void ThreadWait_ByDuration_EndsWellBeforeTheLease(int durationMs, int waitMs) =>
        Assert.Equal(TimeSpan.FromMilliseconds(waitMs), Validity.ThreadWaitOf(TimeSpan.FromMilliseconds(durationMs)));
}
