using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Orleans.Streams;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Tests that a storage commits events once <c>MoveToDoozerAsync</c> has replaced it.</summary>
[Collection(nameof(RedisFixture))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class CommitTests(RedisFixture servers) : RedisTest(servers)
{
    public const string Provider = "events";

    [Fact]
    public async Task Commit_StorageHasMoved_WritesTheStateAndItsEventTogether()
    {
        await FillRedisAsync("ann");
        var uri = Servers.Doozer.ConnectionString;
        var app = new MovingShop(
            new(ServiceId, Redis.ClusterId, silo => Redis.AddProviders(silo.AddDoozerStreams(Provider, uri))), uri);
        await app.RunOnOldAsync(async shop =>
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => GrainOf(shop).PublishAsync("early"));
            Assert.Contains("RedisGrainStorage", failure.Message);
        });
        await app.SucceedsAsync("in finish");
        var start = await Servers.Doozer.Client.RevisionAsync();

        await app.RunOnDoozerAsync(async shop =>
        {
            await GrainOf(shop).PublishAsync("moved");

            var state = new GrainState<Announcement>(new());
            await shop.Services.GetRequiredService<IGrainStorage>().ReadStateAsync("state", GrainOf(shop).GetGrainId(), state);
            var batch = await Servers.Doozer.Client.WaitAsync($"/orleans-stream/{ServiceId}/*/*/*", start.Next)
                .WaitAsync(TestTimes.Hang);
            Assert.Equal("moved", state.State!.Value);
            Assert.Equal($"{batch.Revision.Next}", state.ETag);
        });
    }

    private static IAnnouncer GrainOf(Shop shop) => shop.Grains.GetGrain<IAnnouncer>(Guid.AllBitsSet);
}

public interface IAnnouncer : IGrainWithGuidKey
{
    Task PublishAsync(string text);
}

/// <summary>A state of its own, so that the other tests' records cannot belong to this grain.</summary>
[GenerateSerializer]
public sealed class Announcement
{
    [Id(0)]
    public string Value { get; set; } = "";
}

public sealed class AnnouncerGrain : PublishingGrain<Announcement>, IAnnouncer
{
    public Task PublishAsync(string text) => WriteStateAsync(commit =>
    {
        State.Value = text;
        commit.Publish(this.GetStreamProvider(CommitTests.Provider).GetStream<string>("announcements", "all"), text);
    });
}
