using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Providers;
using Orleans.Storage;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace Orleans.Doozer.Streaming.Tests;

[GenerateSerializer]
public sealed class Box
{
    public const string Unserializable = "unserializable";

    [Id(0)]
    public int Value { get; set; }

    [Id(1)]
    public string? Text { get; set; }

    [Id(2)]
    public List<int> Applied { get; set; } = [];

    public bool IsValid => Text == Unserializable ? throw new InvalidDataException("This state has no JSON.") : true;
}

public sealed class EventWithoutSerializer;

/// <summary>An event that Orleans' copier does not copy, although its list can change.</summary>
[GenerateSerializer, Immutable]
public sealed record Basket([property: Id(0)] List<int> Lines);

/// <summary>Runs a test's code in a grain. All silos share the test's process.</summary>
public interface IScriptedGrain : IGrainWithStringKey
{
    Task RunAsync(Guid script);
}

/// <summary>What a script can do in both kinds of committing grains.</summary>
public interface ICommitter : IGrainBase
{
    Box Box { get; }

    Task CommitAsync(Action<StateCommit> change);

    Task<bool> CommitOnceAsync(StreamSequenceToken? token, Action<StateCommit> change);

    Task<bool> CommitOnceAsync(StreamSequenceToken? token, string name, Action<StateCommit> change);

    Task WriteAsync();

    IAsyncStream<object> Stream(string provider = StreamApplication.Provider, string suffix = "") =>
        ((Grain)this).GetStreamProvider(provider)
            .GetStream<object>(StreamApplication.Implicit, ((Grain)this).GetPrimaryKeyString() + suffix);

    /// <summary>Increments the state, and publishes its value or another event.</summary>
    Task StepAsync(string provider = StreamApplication.Provider, object? item = null) => CommitAsync(commit =>
    {
        Box.Value++;
        commit.Publish(Stream(provider), item ?? new Numbered(Box.Value));
    });
}

public abstract class StateGrain(IPersistentState<Box> state) : Grain, IScriptedGrain, ICommitter
{
    public IPersistentState<Box> State => state;

    public Box Box => state.State;

    public Task RunAsync(Guid script) => Scripts.Of(ServiceProvider).Pending[script](this);

    public Task CommitAsync(Action<StateCommit> change) => state.WriteStateAsync(change);

    public Task<bool> CommitOnceAsync(StreamSequenceToken? token, Action<StateCommit> change) =>
        state.WriteStateOnceAsync(token, change);

    public Task<bool> CommitOnceAsync(StreamSequenceToken? token, string name, Action<StateCommit> change) =>
        state.WriteStateOnceAsync(token, name, change);

    public Task WriteAsync() => state.WriteStateAsync();
}

public sealed class NamedStateGrain([PersistentState("state")] IPersistentState<Box> state) : StateGrain(state);

public sealed class UnnamedStateGrain([PersistentState("")] IPersistentState<Box> state) : StateGrain(state);

public sealed class MemoryStateGrain([PersistentState("state", "memory")] IPersistentState<Box> state) : StateGrain(state);

public sealed class DecoratedStateGrain([PersistentState("state", "decorated")] IPersistentState<Box> state) : StateGrain(state);

public sealed class SecondStoreGrain([PersistentState("state", "second")] IPersistentState<Box> state) : StateGrain(state);

public sealed class FarStateGrain([PersistentState("state", "far")] IPersistentState<Box> state) : StateGrain(state);

public sealed class EncodedStateGrain([PersistentState("state", "encoded")] IPersistentState<Box> state) : StateGrain(state);

public sealed class FactoryStateGrain(IPersistentStateFactory factory, IGrainContext context)
    : StateGrain(factory.Create<Box>(context, new PersistentStateAttribute("state")));

public sealed class UnknownStateGrain(IGrainContext context)
    : StateGrain(new PersistentStateFactory().Create<Box>(context, new PersistentStateAttribute("state")));

[Reentrant]
public sealed class TwoStatesGrain(
    [PersistentState("state")] IPersistentState<Box> state, [PersistentState("other")] IPersistentState<Box> other)
    : StateGrain(state)
{
    public IPersistentState<Box> Other => other;
}

public class DerivedStateGrain : PublishingGrain<Box>, IScriptedGrain, ICommitter
{
    public Box Box => State;

    public Task RunAsync(Guid script) => Scripts.Of(ServiceProvider).Pending[script](this);

    public Task CommitAsync(Action<StateCommit> change) => WriteStateAsync(change);

    public Task<bool> CommitOnceAsync(StreamSequenceToken? token, Action<StateCommit> change) =>
        WriteStateOnceAsync(token, change);

    public Task<bool> CommitOnceAsync(StreamSequenceToken? token, string name, Action<StateCommit> change) =>
        WriteStateOnceAsync(token, name, change);

    public Task WriteAsync() => WriteStateAsync();
}

[StorageProvider(ProviderName = "memory")]
public sealed class MemoryDerivedGrain : DerivedStateGrain;

public sealed class SkippingDerivedGrain : DerivedStateGrain
{
    protected override Task WriteStateAsync() => Box.Value == 5 ? base.WriteStateAsync() : Task.CompletedTask;
}

/// <summary>Receives two streams with its key, and passes each event to the test's handler.</summary>
[Reentrant, ImplicitStreamSubscription(First), ImplicitStreamSubscription(Second)]
public sealed class OnceGrain(
    [PersistentState("state")] IPersistentState<Box> state, [PersistentState("state", "PubSubStore")] IPersistentState<Box> archive)
    : StateGrain(state), IStreamSubscriptionObserver
{
    public const string First = "once-first";
    public const string Second = "once-second";

    public IPersistentState<Box> Archive => archive;

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) => handleFactory.Create<Numbered>()
        .ResumeAsync((item, token) => Scripts.Of(ServiceProvider).Handler(this, item.Number, token));
}

/// <summary>Passes reads through, and returns from a write before it has happened.</summary>
internal sealed class WriteBehindStorage(IServiceProvider services) : IGrainStorage
{
    private readonly IGrainStorage _inner = services.GetRequiredService<IGrainStorage>();

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        _inner.ReadStateAsync(stateName, grainId, grainState);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        _inner.ClearStateAsync(stateName, grainId, grainState);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        _inner.WriteStateAsync(stateName, grainId, grainState).Ignore();
        return Task.CompletedTask;
    }
}
