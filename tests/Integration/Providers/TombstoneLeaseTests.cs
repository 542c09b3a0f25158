using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests how tombstones expire, and which of them share a lease in a store that rejects expiring files.</summary>
public sealed class TombstoneLeaseTests
{
    private readonly ScriptedCommits _store = ScriptedCommits.Create();
    private readonly FakeTimeProvider _time = new();
    private readonly StateTombstones _tombstones;

    public TombstoneLeaseTests()
    {
        _store.HasExpiringFiles = false;
        _tombstones = new("owner", _time);
    }

    [Fact]
    public async Task Clear_StoreIsUpgraded_WritesExpiringFilesWithinAnHour()
    {
        await ClearAsync();
        _store.HasExpiringFiles = true;
        _time.Advance(TimeSpan.FromHours(1));

        await ClearAsync(new NameRecord("/names", default));

        var hour = LeaseId.ExpiringAfter(TimeSpan.FromHours(1));
        Assert.Equal([hour, hour], _store.Commits[^1].Then.Select(write => write.Lease));
    }

    [Fact]
    public async Task Clear_LeaseHasOnlyAnHourLeft_GrantsAnother()
    {
        var first = await ClearAsync();
        _time.Advance(TimeSpan.FromHours(1) - TimeSpan.FromSeconds(1));
        Assert.Equal(first, await ClearAsync());

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.NotEqual(first, await ClearAsync());
    }

    [Theory]
    [InlineData(false, 5_000)]
    [InlineData(true, 2_500)]
    public async Task Clear_LeaseHas5000Files_GrantsAnother(bool hasRecords, int states)
    {
        var names = hasRecords ? new NameRecord("/names", default) : null;
        var first = await ClearAsync(names);
        for (var i = 1; i < states; i++)
        {
            Assert.Equal(first, await ClearAsync(names));
        }

        Assert.NotEqual(first, await ClearAsync(names));
    }

    [Fact]
    public async Task Clear_AfterAConflict_DoesNotUseTheLeaseThatWasNotGranted()
    {
        _store.Succeeds = false;

        Assert.NotEqual(await ClearAsync(), await ClearAsync());
    }

    [Fact]
    public async Task Clear_WithTheSharedLeaseFails_IsRepeatedOnlyIfTheLeaseHasEnded()
    {
        var first = await ClearAsync();

        _store.Failures.Enqueue(new DoozerOutcomeUnknownException("lost"));
        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => ClearAsync());

        _store.Failures.Enqueue(new(DoozerErrorCode.LeaseEnded, "revoked"));
        Assert.NotEqual(first, await ClearAsync());
    }

    private async Task<LeaseId> ClearAsync(NameRecord? names = null)
    {
        await WriteLoop.CommitAsync(_store.Client, [_tombstones.CreatePart("/state", () => names)], CancellationToken.None);
        return _store.Commits[^1].Then[^1].Lease;
    }
}
