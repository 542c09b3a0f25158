namespace Orleans.Doozer.Runtime.Tests;

public sealed class BlockingWorkTests
{
    [Fact]
    public async Task Run_WorkBlocksUntilAllHasStarted_GetsAThreadEachOutsideThePool()
    {
        // Each round finds the idle threads of the previous one, and needs more or fewer.
        foreach (var count in (int[])[1, 8, 3, 16])
        {
            using var barrier = new System.Threading.Barrier(count);

            var results = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => BlockingWork.RunAsync(
                () => barrier.SignalAndWait(TestTimes.Hang) && !Thread.CurrentThread.IsThreadPoolThread)));

            Assert.All(results, Assert.True);
        }
    }

    [Fact]
    public Task Run_WorkThrows_FailsItsTask() =>
        Assert.ThrowsAsync<IOException>(() => BlockingWork.RunAsync<bool>(() => throw new IOException()));
}
