using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public abstract class LeaseTests(SharedCluster shared)
{
    private readonly string _file = SharedCluster.NewDirectory() + "/bound";

    private IDoozer Client => shared.Client;

    [Fact]
    public async Task Lease_NotRenewed_ExpiresWithItsFiles()
    {
        var lease = LeaseId.Create();
        var granted = await Client.Transaction()
            .Set(lease.Path, LeaseFile.Format(TimeSpan.FromSeconds(1), "test")).Set(_file, default, lease).CommitAsync();

        var expiry = await Client.WaitAsync(_file, granted.Revision.Next).WaitAsync(TestTimes.Hang);

        Assert.Equal(DoozerEventKind.Delete, expiry.Kind);
        Assert.Null((await Client.AskLeasesAsync([lease], prolong: false))[0]);
        Assert.Null(await Client.GetAsync(_file));
    }

    [Fact]
    public async Task Lease_Renewed_HasItsFullTtlAgain()
    {
        await using var lease = await Client.TakeLeaseAsync(TestCluster.LongLease);
        await UntilAgedAsync(lease.Id);

        Assert.Equal([TestCluster.LongLease], await Client.AskLeasesAsync([lease.Id], prolong: true));
    }

    /// <summary>Of two leases with the same TTL, the older one has more time left only if it was renewed.</summary>
    [Fact]
    public async Task Lease_AQuarterOfItsTtlPasses_IsRenewedInTheStore()
    {
        var time = new FakeTimeProvider();
        await using var older = await Lease.AcquireAsync(Client, TestCluster.LongLease, "test", time, default);
        await using var newer = await Client.TakeLeaseAsync(TestCluster.LongLease);
        await UntilAgedAsync(newer.Id);
        Assert.False(await IsRenewedAsync());

        time.Advance(TestCluster.LongLease / 4);

        await Wait.UntilAsync(IsRenewedAsync, "the client renewed its lease");
        Assert.False(older.Lost.IsCancellationRequested);

        async Task<bool> IsRenewedAsync()
        {
            var remaining = await Client.AskLeasesAsync([older.Id, newer.Id], prolong: false);
            return remaining[0] > remaining[1];
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Lease_ThatIsHeld_OutlivesItsTtl()
    {
        var ttl = TimeSpan.FromSeconds(10);
        await using var lease = await Client.TakeLeaseAsync(ttl);
        await Client.Transaction().Set(_file, default, lease.Id).CommitAsync();

        // Meanwhile, two leases with the same TTL expire in sequence.
        for (var i = 0; i < 2; i++)
        {
            var other = LeaseId.Create();
            var granted = await Client.CreateAsync(other.Path, LeaseFile.Format(ttl, "test"));
            await Client.WaitAsync(other.Path, granted.Next).WaitAsync(TestTimes.Hang);
        }

        Assert.NotNull(await Client.GetAsync(_file));
        Assert.False(lease.Lost.IsCancellationRequested);
    }

    private Task<TimeSpan> UntilAgedAsync(LeaseId lease) => Wait.UntilAsync(
        async () => (await Client.AskLeasesAsync([lease], prolong: false))[0] < TestCluster.LongLease,
        "the lease has less than its full TTL left");
}

public sealed class LeaseTestsOverOrleans(OverOrleans shared) : LeaseTests(shared), IClassFixture<OverOrleans>;

public sealed class LeaseTestsOverTcp(OverTcp shared) : LeaseTests(shared), IClassFixture<OverTcp>;
