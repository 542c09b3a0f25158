using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.TestingHost;
using Orleans.Storage;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>A <see cref="StreamApplication"/> whose grains run a test's scripts.</summary>
internal sealed class CommitApplication : IAsyncDisposable
{
    private static int _markers;

    private CommitApplication()
    {
    }

    public Scripts Scripts { get; } = new();

    public StreamApplication Streams { get; private set; } = null!;

    public IServiceProvider Silo => Streams.Cluster.Node(0).Services;

    public IDoozer Store => Streams.Store;

    public static async Task<CommitApplication> StartAsync(
        Action<ISiloBuilder>? addToSilo = null,
        Action<DoozerStreamOptions>? streams = null,
        Action<DoozerTestClusterOptions>? configure = null,
        TimeSpan? attemptTime = null)
    {
        var application = new CommitApplication();
        application.Streams = new()
        {
            AddToSilo = silo =>
            {
                silo.AddDoozerStreams(Provider, streams).AddOutgoingGrainCallFilter(application.Scripts)
                    .Services.AddSingleton(application.Scripts).AddDoozerClient();
                addToSilo?.Invoke(silo);
            },
            AddToClient = client => client.AddDoozerStreams(Provider, streams),
            Configure = configure,
            AttemptTime = attemptTime ?? TimeSpan.FromHours(1),
        };
        await application.Streams.StartAsync();
        return application;
    }

    public static string NewKey() => Guid.NewGuid().ToString("N");

    public static int CountWaitingCalls(IGrainContext activation) =>
        (int)activation.GetType().GetProperty("WaitingCount")!.GetValue(activation)!;

    /// <summary>Requires that a call fails with a message that has some text.</summary>
    public static async Task ThrowsAsync(Func<Task> call, string text) =>
        Assert.Contains(text, (await Assert.ThrowsAnyAsync<Exception>(call)).Message);

    public Task RunAsync<TGrain>(string key, Func<ICommitter, Task> script) => RunAsync(typeof(TGrain), key, script);

    public Task RunAsync(Type grain, string key, Func<ICommitter, Task> script)
    {
        var id = Guid.NewGuid();
        Scripts.Pending[id] = script;
        return GrainOf(grain, key).RunAsync(id);
    }

    /// <summary>Reads a state from its storage, under the name that Orleans gives to the state of a Grain.</summary>
    public async Task<Box> ReadAsync(Type grain, string key, string storage = "Default")
    {
        var state = new GrainState<Box>(new());
        await Silo.GetRequiredKeyedService<IGrainStorage>(storage)
            .ReadStateAsync("state", GrainOf(grain, key).GetGrainId(), state);
        return state.State!;
    }

    public Task ExpectAsync<TGrain>(string key, int value, params IEnumerable<int> events) =>
        ExpectAsync(typeof(TGrain), key, value, events);

    /// <summary>Requires a stored value and exactly these events. A marker follows all events that were published.</summary>
    public async Task ExpectAsync(
        Type grain, string key, int value, IEnumerable<int> events, string storage = "Default", string provider = Provider)
    {
        var marker = Interlocked.Decrement(ref _markers);
        await Silo.GetRequiredKeyedService<IStreamProvider>(provider).GetStream<Numbered>(Implicit, key).OnNextAsync(new(marker));
        await Wait.UntilAsync(() => Received().Contains(marker), "the marker has arrived");
        Assert.Equal(events, Received().Where(number => number >= 0));
        Assert.Equal(value, (await ReadAsync(grain, key, storage)).Value);

        IEnumerable<int> Received() => Streams.Inbox.Deliveries.Where(each => each.Subscriber == key).Select(each => each.Number);
    }

    public ValueTask DisposeAsync() => Streams.DisposeAsync();

    private IScriptedGrain GrainOf(Type grain, string key) =>
        Silo.GetRequiredService<IGrainFactory>().GetGrain<IScriptedGrain>(key, grain.FullName);
}
