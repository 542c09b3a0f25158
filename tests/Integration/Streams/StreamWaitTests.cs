using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The test cluster's wait for drained streams.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamWaitTests
{
    [Fact]
    public async Task WaitForStreams_SubscribersPublishInTurn_ReturnsAfterTheLast()
    {
        await using var application = new StreamApplication();
        await application.StartAsync(nodes: 3);
        application.Inbox.Work = (_, number) =>
            number < 20 ? Task.Run(() => application.PublishAsync([$"key{number}"], [number + 1])) : Task.CompletedTask;
        await application.PublishAsync(["first"], [0]);

        await application.Cluster.DefaultStore.WaitForStreamsAsync();

        Assert.Equal(Enumerable.Range(0, 21), application.Inbox.Deliveries.Select(each => each.Number).Distinct().Order());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task WaitForStreams_AnEventFails_ThrowsWithItsException(bool isEncrypted)
    {
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider, Configure),
            AddToClient = client => client.AddDoozerStreams(Provider, Configure),
        };
        await application.StartAsync();
        application.Inbox.Work = (_, _) => throw new EventRejectedException("no tax rate");
        await application.PublishAsync(["key"], [0]);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => application.Cluster.DefaultStore.WaitForStreamsAsync(Batches.Keys));

        Assert.Contains($"{Implicit}/key", error.Message);
        Assert.Contains("EventRejectedException: no tax rate", error.Message);

        void Configure(DoozerStreamOptions streams)
        {
            streams.Encrypt = isEncrypted;
            streams.EncryptionKeys = Batches.Keys;
        }
    }

    [Fact]
    public async Task WaitForStreams_ASubscriberKeepsThrowing_TimesOutWithItsException()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        application.Inbox.Work = (_, _) => throw new FormatException("a bug");
        await application.PublishAsync(["key"], [0]);
        await Wait.UntilAsync(() => application.Store.WalkAsync($"{Root}/blocked/**").AnyAsync().AsTask(), "the stream is blocked");
        application.Cluster.Options.StartTimeout = TimeSpan.Zero;

        var error = await Assert.ThrowsAsync<TimeoutException>(() => application.Cluster.DefaultStore.WaitForStreamsAsync());

        Assert.Contains("System.FormatException: a bug", error.Message);
        application.Cluster.Options.StartTimeout = TestTimes.Hang;
    }
}
