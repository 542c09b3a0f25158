using System.Threading.Channels;
using Orleans.Doozer.Benchmarks.Providers;

namespace Orleans.Doozer.Benchmarks.Tests;

/// <summary>Tests that the benchmark counts a write to the replicated Redis only after a replica has synced it.</summary>
public sealed class ReplicatedRedisTests
{
    [Theory]
    [InlineData("Redis server v=7.0.15 sha=00000000:0", false)]
    [InlineData("Redis server v=7.2.0 sha=00000000:0", true)]
    [InlineData("Redis server v=8.0.1 sha=00000000:0", true)]
    [InlineData("another program", false)]
    public void HasWaitAof_VersionLine_RequiresRedis72(string line, bool expected) =>
        Assert.Equal(expected, ProviderServers.HasWaitAof(line));

    [Theory]
    [InlineData(1, 0)]
    [InlineData(0, 2)]
    public async Task Wait_WriteIsNotSynced_FailsThisAndLaterWrites(int primaries, int replicas)
    {
        int[] reply = [primaries, replicas];
        var sync = new RedisSync(() => Task.FromResult<int[]?>(reply));

        await Assert.ThrowsAsync<global::Orleans.Runtime.OrleansException>(sync.WaitAsync);
        reply = [1, 2];
        await Assert.ThrowsAsync<global::Orleans.Runtime.OrleansException>(sync.WaitAsync);
    }

    [Fact]
    public async Task Wait_WritesFollowASentQuery_ShareTheNextOne()
    {
        var queries = Channel.CreateUnbounded<TaskCompletionSource<int[]?>>();
        var sync = new RedisSync(() =>
        {
            var query = new TaskCompletionSource<int[]?>();
            Assert.True(queries.Writer.TryWrite(query));
            return query.Task;
        });
        var first = sync.WaitAsync();
        var firstQuery = await queries.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang);

        Task[] later = [sync.WaitAsync(), sync.WaitAsync()];
        firstQuery.SetResult([1, 1]);
        await first.WaitAsync(TestTimes.Hang);
        var secondQuery = await queries.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang);

        Assert.DoesNotContain(later, write => write.IsCompleted);
        secondQuery.SetResult([1, 2]);
        await Task.WhenAll(later).WaitAsync(TestTimes.Hang);
    }
}
