namespace Orleans.Doozer.Client.Tests.Locks;

public sealed class ReleaseTimeoutTests : LockTest
{
    [Fact]
    public async Task Wait_AfterATimeout_IsSkippedForOneDuration()
    {
        var never = new TaskCompletionSource().Task;
        var first = Store.ReleaseTimeout.WaitAsync(never);
        AssertExactlyAfter(Seconds(2), () => first.IsCompletedSuccessfully);
        Time.Advance(Seconds(1));

        await Store.ReleaseTimeout.WaitAsync(never).Now();

        AssertExactlyAfter(Seconds(1), () => !Store.ReleaseTimeout.WaitAsync(never).IsCompleted);
    }

    [Fact]
    public async Task Wait_ReleaseFails_ThrowsAndIsNoTimeout()
    {
        var release = Task.FromException(new FormatException());

        await Assert.ThrowsAsync<FormatException>(() => Store.ReleaseTimeout.WaitAsync(release));

        Assert.False(Store.ReleaseTimeout.HasTimedOut);
    }
}
