using Orleans.Doozer.Streaming;
using Orleans.Streams;

namespace StreamsSilo;

internal interface IImplicitGrain : IGrainWithStringKey;

internal interface IExplicitGrain : IGrainWithStringKey
{
    /// <summary>Subscribes to the stream with this grain's key, unless it already has.</summary>
    Task SubscribeAsync();
}

internal interface IStoredHandleGrain : IGrainWithStringKey
{
    /// <summary>Subscribes to the stream with this grain's key, unless it already has.</summary>
    Task SubscribeAsync();
}

[GenerateSerializer]
internal sealed record Order([property: Id(0)] long Number);

[GenerateSerializer]
internal sealed class Subscription
{
    [Id(0)]
    public StreamSubscriptionHandle<Order>? Handle { get; set; }
}

/// <summary>
/// Prints each event as <c>delivered NAMESPACE/KEY/NUMBER</c>. It hangs while the file <c>hold</c> exists. While the file
/// <c>reject</c> exists, it prints <c>rejected</c> instead, and the batch fails.
/// </summary>
internal sealed class Inbox(bool rejects)
{
    public const string Provider = "events";

    public static IAsyncStream<Order> StreamOf(Grain grain, string space) =>
        grain.GetStreamProvider(Provider).GetStream<Order>(space, grain.GetPrimaryKeyString());

    public Func<Order, StreamSequenceToken?, Task> HandlerOf(StreamId stream) => async (order, _) =>
    {
        if (rejects)
        {
            throw new InvalidOperationException("This silo rejects every event.");
        }

        if (File.Exists("reject"))
        {
            Console.WriteLine($"rejected {stream}/{order.Number}");
            throw new EventRejectedException("The file 'reject' exists.");
        }

        while (File.Exists("hold"))
        {
            await Task.Delay(100);
        }

        Console.WriteLine($"delivered {stream}/{order.Number}");
    };
}

[ImplicitStreamSubscription("implicit")]
internal sealed class ImplicitGrain(Inbox inbox) : Grain, IImplicitGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var stream = Inbox.StreamOf(this, "implicit");
        return stream.SubscribeAsync(inbox.HandlerOf(stream.StreamId));
    }
}

/// <summary>Resumes the subscriptions that <c>PubSubStore</c> lists.</summary>
internal sealed class ExplicitGrain(Inbox inbox) : Grain, IExplicitGrain
{
    private IAsyncStream<Order> Stream => Inbox.StreamOf(this, "explicit");

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var handle in await Stream.GetAllSubscriptionHandles())
        {
            await handle.ResumeAsync(inbox.HandlerOf(handle.StreamId));
        }
    }

    public async Task SubscribeAsync()
    {
        if ((await Stream.GetAllSubscriptionHandles()).Count == 0)
        {
            await Stream.SubscribeAsync(inbox.HandlerOf(Stream.StreamId));
        }
    }
}

/// <summary>Resumes the subscription whose handle is in its own state.</summary>
internal sealed class StoredHandleGrain(Inbox inbox) : Grain<Subscription>, IStoredHandleGrain
{
    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (State.Handle is { } handle)
        {
            await handle.ResumeAsync(inbox.HandlerOf(handle.StreamId));
        }
    }

    public async Task SubscribeAsync()
    {
        if (State.Handle is null)
        {
            var stream = Inbox.StreamOf(this, "stored");
            State.Handle = await stream.SubscribeAsync(inbox.HandlerOf(stream.StreamId));
            await WriteStateAsync();
        }
    }
}
