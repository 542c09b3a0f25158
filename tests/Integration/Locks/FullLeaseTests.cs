using Orleans.Doozer.Gateway.Tests.Support;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class FullLeaseTests
{
    [Fact]
    public async Task AcquireLock_TheClientsLeaseIsFull_NamesTheLimitAndSucceedsAfterARelease()
    {
        await using var host = await GatewayHost.StartAsync();
        await using var client = DoozerClient.Connect(
            $"doozer:?ca={host.Address}", new() { SinglePort = true, RequestTimeout = TestTimes.Hang, LeaseTime = TestCluster.LongLease });
        await using var first = await client.AcquireLockAsync("first");
        var lease = host.Store.Current.LeaseOf(Assert.Single(host.Store.Current.Walk(Glob.Parse("/lock/**"))).Path);
        foreach (var numbers in Enumerable.Range(1, LeaseId.MaxFiles - 1).Chunk(DoozerTransaction.MaxParts))
        {
            await numbers.Aggregate(client.Transaction(), (all, number) => all.Set($"/bound/{number}", default, lease)).CommitAsync();
        }

        var refusal = await Assert.ThrowsAsync<DoozerException>(() => client.AcquireLockAsync("next"));

        Assert.Equal(DoozerErrorCode.LimitExceeded, refusal.Code);
        Assert.Contains($"{LeaseId.MaxFiles} files", refusal.Message, StringComparison.Ordinal);
        Assert.False(first.Lost.IsCancellationRequested);
        await client.DeleteAsync("/bound/1", Revision.Clobber);
        await using var next = await client.AcquireLockAsync("next");
    }
}
