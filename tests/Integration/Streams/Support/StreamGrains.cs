using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace Orleans.Doozer.Streaming.Tests;

[GenerateSerializer]
public record Numbered([property: Id(0)] int Number)
{
    [Id(1)]
    public byte[] Body { get; init; } = [];
}

/// <summary>An event that can be published, but not deserialized.</summary>
[GenerateSerializer]
public sealed record Undecodable() : Numbered(-1)
{
    [Id(0)]
    public int Trap
    {
        get => Number;
        set => throw new FormatException($"this version cannot read {this} with {value}");
    }
}

public interface IExplicitSubscriber : IGrainWithStringKey
{
    Task SubscribeAsync();

    Task UnsubscribeAsync();

    /// <summary>Subscribes, publishes, and keeps its turn until the gate opens, so that the delivery waits.</summary>
    Task SubscribeAndPublishAsync(int number);

    Task SubscribeAtAsync(long sequenceNumber);

    Task DeactivateAsync();

    Task SaveAsync(int length);
}

public interface IImplicitSubscriber : IGrainWithStringKey
{
    Task PingAsync();
}

[ImplicitStreamSubscription(StreamApplication.Implicit)]
public sealed class ImplicitSubscriber : Grain, IImplicitSubscriber, IStreamSubscriptionObserver
{
    public override Task OnActivateAsync(CancellationToken cancellationToken) => Inbox.Of(ServiceProvider).Activate();

    public Task PingAsync() => Task.CompletedTask;

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<Numbered>().ResumeAsync(Inbox.Of(ServiceProvider).ObserverOf(this.GetPrimaryKeyString()));
}

public interface IDecliningSubscriber : IGrainWithStringKey;

/// <summary>Unsubscribes in its first event. With the key <c>never</c>, it does not subscribe.</summary>
[ImplicitStreamSubscription(StreamApplication.Declined)]
public sealed class DecliningSubscriber : Grain, IDecliningSubscriber
{
    private StreamSubscriptionHandle<Numbered>? _handle;

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var key = this.GetPrimaryKeyString();
        if (key != "never")
        {
            _handle = await this.GetStreamProvider(StreamApplication.Provider)
                .GetStream<Numbered>(StreamApplication.Declined, key).SubscribeAsync((_, _) => _handle!.UnsubscribeAsync());
        }
    }
}

public interface IConflictingGrain : IGrainWithStringKey
{
    Task WriteAsync();
}

public sealed class ConflictingGrain : Grain, IConflictingGrain
{
    public Task WriteAsync() => throw new Storage.InconsistentStateException("stale");
}

public interface IGuidSubscriber : IGrainWithGuidKey;

[ImplicitStreamSubscription(StreamApplication.Guids)]
public sealed class GuidSubscriber : Grain, IGuidSubscriber, IStreamSubscriptionObserver
{
    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<Numbered>().ResumeAsync(Inbox.Of(ServiceProvider).ObserverOf(StreamApplication.Guids));
}

public sealed class ExplicitSubscriber : Grain<List<string>>, IExplicitSubscriber
{
    private IAsyncStream<Numbered> Stream =>
        this.GetStreamProvider(StreamApplication.Provider)
            .GetStream<Numbered>(StreamApplication.Explicit, this.GetPrimaryKeyString());

    private IAsyncObserver<Numbered> Observer => Inbox.Of(ServiceProvider).ObserverOf(this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (!Inbox.Of(ServiceProvider).Resumes)
        {
            return;
        }

        foreach (var handle in await Stream.GetAllSubscriptionHandles())
        {
            await handle.ResumeAsync(Observer);
        }
    }

    public async Task UnsubscribeAsync() => await (await Stream.GetAllSubscriptionHandles())[0].UnsubscribeAsync();

    public Task SubscribeAsync() => Stream.SubscribeAsync(Observer);

    public async Task SubscribeAndPublishAsync(int number)
    {
        await SubscribeAsync();
        await Stream.OnNextAsync(new(number));
        Inbox.Of(ServiceProvider).Published.Enqueue(this.GetPrimaryKeyString());
        await Inbox.Of(ServiceProvider).Gate.Task;
    }

    public Task SubscribeAtAsync(long sequenceNumber) =>
        Stream.SubscribeAsync(Observer, new EventSequenceTokenV2(sequenceNumber));

    public Task DeactivateAsync()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public Task SaveAsync(int length)
    {
        State = [new('x', length)];
        return WriteStateAsync();
    }
}
