using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.TestingHost;
using Orleans.Streams;
using Orleans.Timers;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// An application whose customers are <see cref="OnceGrain"/> instances. They reject events with negative numbers.
/// </summary>
internal sealed class ErasureApplication(CommitApplication application) : IAsyncDisposable
{
    public const string Provider = StreamApplication.Provider;
    public const string Own = OnceGrain.First;
    public const string Orders = "orders";
    public static readonly TimeSpan Later = TimeSpan.FromDays(90);

    private static readonly ValueCodec Codec = ValueCodec.Create(Batches.Keys);

    public CommitApplication Commits => application;

    public ObservedClient Client => (ObservedClient)application.Silo.GetRequiredService<IDoozer>();

    public IDoozer Store => application.Store;

    public static GrainErasureOptions Discard() => new() { DiscardEvents = true };

    public static async Task<ErasureApplication> StartAsync(
        Action<ISiloBuilder>? addToSilo = null,
        Action<DoozerStreamOptions>? streams = null,
        Action<DoozerTestClusterOptions>? configure = null)
    {
        var application = await CommitApplication.StartAsync(
            silo =>
            {
                silo.UseDoozerReminderService();
                addToSilo?.Invoke(silo);
            },
            streams,
            configure);
        application.Scripts.Handler = static (_, number, _) =>
            number < 0 ? throw new EventRejectedException("The number is negative.") : Task.CompletedTask;
        return new(application);
    }

    public static Task<ErasureApplication> StartObservedAsync() => StartAsync(silo => silo.Services
        .AddSingleton(services => services.GetRequiredService<ClientRegistration>().Create(services))
        .AddSingleton(services => ObservedClient.Create(services.GetRequiredService<DoozerClient>())));

    public static IAsyncStream<Numbered> StreamOf(
        ICommitter grain, string space, string? key = null, string provider = Provider) =>
        ((Grain)grain).GetStreamProvider(provider).GetStream<Numbered>(space, key ?? ((Grain)grain).GetPrimaryKeyString());

    public static Task SubscribeAsync(ICommitter grain, IAsyncStream<Numbered> stream) => stream.SubscribeAsync(
        (item, token) => Scripts.Of(grain.GrainContext.ActivationServices).Handler(grain, item.Number, token));

    /// <summary>Returns the files of the providers whose path or plain value has a text.</summary>
    public static async Task<List<DoozerEntry>> FindAsync(IDoozer store, string text) => await store.WalkAsync("/**")
        .Where(file => !ControlPaths.Contains(file.Path))
        .Where(file => $"{file.Path} {Encoding.UTF8.GetString(Codec.Decode(file.Path, file.Value).Span)}"
            .Contains(text, StringComparison.Ordinal))
        .ToListAsync();

    /// <summary>Requires that no file has a text, and that no reader can get the earlier ones.</summary>
    public static async Task RequireErasedAsync(IDoozer store, string text, List<DoozerEntry> earlier)
    {
        Assert.Empty((await FindAsync(store, text)).Select(file => file.Path));
        Assert.NotEmpty(earlier);
        foreach (var file in earlier)
        {
            await Assert.ThrowsAsync<DoozerTooLateException>(() => store.GetAsync(file.Path, DoozerRead.At(file.Revision)));
        }
    }

    public Task RunAsync(string key, Func<ICommitter, Task> script) => application.RunAsync<OnceGrain>(key, script);

    public Task EraseAsync(string key, GrainErasureOptions? options = null) => RunAsync(key, async grain =>
    {
        ObservedClient.Begin();
        await grain.EraseGrainAsync(options);
    });

    /// <summary>Gives a customer what ends without a flag: two states, a reminder and a named timeout.</summary>
    public Task RegisterAsync(string key) => RunAsync(key, async grain =>
    {
        await grain.CommitAsync(commit => commit.Schedule("expiry", StreamOf(grain, Own), new Numbered(1), Later));
        await ((OnceGrain)grain).Archive.WriteStateAsync();
        await grain.GrainContext.ActivationServices.GetRequiredService<IReminderRegistry>()
            .RegisterOrUpdateReminder(grain.GrainContext.GrainId, "renew", TimeSpan.FromDays(1), TimeSpan.FromDays(1));
    });

    /// <summary>Also gives a customer a subscription, and a scheduled and a failed event in each of its two streams.</summary>
    public async Task RegisterWithEventsAsync(string key)
    {
        await RegisterAsync(key);
        await RunAsync(key, grain => SubscribeAsync(grain, StreamOf(grain, Orders)));
        foreach (var space in new[] { Own, Orders })
        {
            await RunAsync(key, grain => grain.CommitAsync(commit => commit.Publish(StreamOf(grain, space), new(1), Later)));
            await FailAsync(space, key);
        }
    }

    /// <summary>Publishes an event that its subscribers reject, and waits until it has failed.</summary>
    public async Task FailAsync(string space, string key)
    {
        var failed = await CountAsync("failed/*/*");
        await application.Streams.StreamOf(key, space).OnNextAsync(new(-1));
        await application.Streams.UntilFilesAsync(queued: 0, failed + 1);
    }

    public async Task<int> CountAsync(string glob) => await Store.WalkAsync($"{StreamApplication.Root}/{glob}").CountAsync();

    public ValueTask DisposeAsync() => application.DisposeAsync();
}
