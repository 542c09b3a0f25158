using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Streams;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>One silo of an application that has every kind of state and of key.</summary>
internal sealed class Shop(IHost host) : IAsyncDisposable
{
    public const string Streams = "streams";

    public static readonly string[] Storages = ["Default", "named", "PubSubStore"];
    public static readonly StreamId News = StreamId.Create("news", "today");
    public static readonly StateDeclaration Draft = new("draft", "draft", "Default");

    /// <summary>A key whose escaped form is too long for a name in Doozer's paths.</summary>
    public static readonly string LongKey = new('я', 40);

    private static readonly Guid UserId = new("6f1c2a3b-0d4e-4f5a-8b6c-7d8e9fa0b1c2");

    public IGrainFactory Grains => host.Services.GetRequiredService<IGrainFactory>();

    public IServiceProvider Services => host.Services;

    /// <summary>Gets the grains whose IDs <see cref="SqlKeys"/> does not build.</summary>
    public IText[] OtherGrains =>
    [
        Grains.GetGrain<IBox<int>>("ints"), Grains.GetGrain<IBox<List<string>>>("lists"), Grains.GetGrain<INote>("note"),
        Grains.GetGrain<ILedger<int>>("ledger"), Grains.GetGrain<IDraft>("draft"),
    ];

    public IText Link => Grains.GetGrain<ILink<int>>("link");

    public IAccount Account => Grains.GetGrain<IAccount>("account");

    public IEnumerable<GrainId> Ids => AllGrains.Append<IAddressable>(Account).Select(grain => grain.GetGrainId());

    private IText[] AllGrains =>
    [
        Cart("ann"), Cart("with/slash-and-dash"), Cart(LongKey), Grains.GetGrain<IOrder>(42), Grains.GetGrain<IOrder>(-1),
        Grains.GetGrain<IOrder>(42, keyExtension: "north"), Grains.GetGrain<IUser>(UserId),
        Grains.GetGrain<IUser>(UserId, keyExtension: "south"),
        .. OtherGrains,
    ];

    public static HostApplicationBuilder CreateBuilder(
        string serviceId, string clusterId, Action<ISiloBuilder> addProviders, Dictionary<string, string?>? settings = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(settings);
        builder.Services.AddSingleton<Signals>().Configure<DoozerClientOptions>(client => client.RequestTimeout = TestTimes.Hang);
        builder.UseOrleans(silo => addProviders(silo
            .Configure<ClusterOptions>(ids => (ids.ClusterId, ids.ServiceId) = (clusterId, serviceId))
            .Configure<ClusterMembershipOptions>(BeatOften)
            .Configure<ReminderOptions>(reminders => reminders.MinimumReminderPeriod = TimeSpan.FromSeconds(1))
            .ConfigureEndpoints(IPAddress.Loopback, TestPorts.Take(), gatewayPort: 0)
            .AddMemoryStreams(Streams, streams => streams.ConfigurePartitioning(1))
            .AddLogStorageBasedLogConsistencyProvider()
            .UseTransactions()));
        return builder;
    }

    public static async Task<Shop> StartAsync(HostApplicationBuilder builder)
    {
        var host = builder.Build();
        await host.StartAsync().WaitAsync(TestTimes.Hang);
        return new(host);
    }

    public ICart Cart(string key) => Grains.GetGrain<ICart>(key);

    public IListener Listener(string key) => Grains.GetGrain<IListener>(key);

    /// <summary>Checks that each grain has the text of the previous round, and stores that of this round.</summary>
    public async Task AdvanceAsync(int round)
    {
        foreach (var grain in AllGrains)
        {
            Assert.Equal(TextOf(grain, round - 1), await grain.GetAsync());
            await grain.SetAsync(TextOf(grain, round));
        }

        Assert.Equal(TextOf(Account, round - 1), await Account.SwapAsync(TextOf(Account, round)));
    }

    /// <summary>Waits until the listeners have received a reminder and an event in this silo.</summary>
    public async Task CheckListenersAsync(params string[] listeners)
    {
        var signals = host.Services.GetRequiredService<Signals>();
        await host.Services.GetRequiredKeyedService<IStreamProvider>(Streams).GetStream<string>(News).OnNextAsync("hello");
        foreach (var listener in listeners)
        {
            await signals.WaitAsync($"{listener} hello");
            await signals.WaitAsync($"{listener} tick");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    // The text is long enough to be compressed.
    private static string TextOf(IAddressable grain, int round) =>
        round == 0 ? "" : $"{grain.GetGrainId()} in round {round}".PadRight(400, '.');

    private static void BeatOften(ClusterMembershipOptions membership)
    {
        membership.IAmAliveTablePublishTimeout = TimeSpan.FromSeconds(1);
        membership.NumMissedTableIAmAliveLimit = 60;
    }
}
