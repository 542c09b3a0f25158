using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests the health checks. A check that cannot be constructed would fail the whole health report.</summary>
public sealed class HealthCheckTests
{
    private readonly ServiceCollection _services = [];

    [Fact]
    public async Task AddDoozerJobs_WithoutAJob_IsHealthy()
    {
        _services.AddHealthChecks().AddDoozerJobs();

        Assert.Equal((HealthStatus.Healthy, "this application has no jobs"), await CheckAsync());
    }

    [Fact]
    public async Task AddDoozer_WithoutAClient_IsUnhealthyAndNamesTheMissingCall()
    {
        _services.AddHealthChecks().AddDoozer();

        var (status, description) = await CheckAsync();

        Assert.Equal(HealthStatus.Unhealthy, status);
        Assert.Contains("Add services.AddDoozerClient(", description, StringComparison.Ordinal);
    }

    /// <summary>The latest revision decides whether the client accepts a replacement of its cluster.</summary>
    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 9)]
    public async Task AddDoozer_ReadsARevision_RecordsItOnlyInAClientThatWasUsed(bool wasUsed, long recorded)
    {
        var store = FakeStore.Create().Store;
        store.OnPosition = () => Task.FromResult(new ReadStatus(DoozerErrorCode.None, null, new(9), 11));
        await using var client = store.CreateClient(new VirtualTime());
        _services.AddSingleton<IDoozer>(client).AddHealthChecks().AddDoozer(timeout: TestTimes.Hang);
        if (wasUsed)
        {
            await client.GetAsync("/a");
        }

        Assert.Equal(HealthStatus.Healthy, (await CheckAsync()).Status);

        Assert.Equal(recorded, client.Connection.GetLatestRevision().Value);
    }

    /// <summary>No job is late yet.</summary>
    [Fact]
    public async Task AddDoozerJobs_ClusterIsUnreachable_IsDegraded()
    {
        var (grains, store) = FakeStore.Create();
        store.OnPosition = () => Task.FromResult(new ReadStatus(DoozerErrorCode.Unavailable, "unreachable", default, 0));
        await using var client = new DoozerClient(grains, new() { RequestTimeout = TimeSpan.FromMilliseconds(10) });
        _services.AddSingleton<IDoozer>(client).AddScheduledJob("report", "0 2 * * *", (_, _) => Task.CompletedTask).AddHealthChecks().AddDoozerJobs();

        var (status, description) = await CheckAsync();

        Assert.Equal(HealthStatus.Degraded, status);
        Assert.StartsWith("the cluster does not answer: ", description, StringComparison.Ordinal);
    }

    private async Task<(HealthStatus Status, string? Description)> CheckAsync()
    {
        await using var provider = _services.AddLogging().BuildServiceProvider();
        var entry = (await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Single().Value;
        return (entry.Status, entry.Description);
    }
}
