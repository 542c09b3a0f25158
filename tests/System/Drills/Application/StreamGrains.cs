using Orleans.Streams;

namespace Orleans.Doozer.SystemTests.Drills;

internal interface IDrillSubscriberGrain : IGrainWithStringKey
{
    /// <summary>Subscribes to the stream with this grain's key, unless it already has.</summary>
    Task SubscribeAsync();
}

internal interface IDrillImplicitGrain : IGrainWithStringKey;

[GenerateSerializer]
internal sealed record DrillItem([property: Id(0)] long Number, [property: Id(1)] byte[] Body);

[ImplicitStreamSubscription(StreamLoad.Implicit)]
internal sealed class DrillImplicitGrain : Grain, IDrillImplicitGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var stream = this.GetStreamProvider(StreamLoad.Provider)
            .GetStream<DrillItem>(StreamLoad.Implicit, this.GetPrimaryKeyString());
        return stream.SubscribeAsync((item, _) => StreamLoad.ReceiveAsync(stream.StreamId, item));
    }
}

internal sealed class DrillSubscriberGrain : Grain, IDrillSubscriberGrain
{
    private IAsyncStream<DrillItem> Stream =>
        this.GetStreamProvider(StreamLoad.Provider).GetStream<DrillItem>(StreamLoad.Explicit, this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var handle in await Stream.GetAllSubscriptionHandles())
        {
            await handle.ResumeAsync(ReceiveAsync);
        }
    }

    public async Task SubscribeAsync()
    {
        if ((await Stream.GetAllSubscriptionHandles()).Count == 0)
        {
            await Stream.SubscribeAsync(ReceiveAsync);
        }
    }

    private Task ReceiveAsync(DrillItem item, StreamSequenceToken? token) => StreamLoad.ReceiveAsync(Stream.StreamId, item);
}
