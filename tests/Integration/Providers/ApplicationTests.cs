using System.Reflection;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Newspaper;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests Orleans applications that depend only on the cluster, using the sample's grains.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ApplicationTests(SingleNode shared) : IClassFixture<SingleNode>
{
    private readonly string _name = shared.NewName();

    /// <summary>The first silo gets the cluster address from code, and the next one from configuration.</summary>
    [Fact]
    public async Task Application_WhoseSilosAreAllNew_KeepsRemindersSubscriptionsAndState()
    {
        using var first = await StartAsync();
        var grains = first.Services.GetRequiredService<IGrainFactory>();
        await grains.GetGrain<IReader>("ann").SubscribeAsync("gazette");
        await grains.GetGrain<IPress>("gazette").PrintEveryAsync(TimeSpan.FromMilliseconds(200));
        var read = await UntilReadAsync(1);
        await first.StopAsync();

        using var next = await StartAsync(Configuration);

        await UntilReadAsync(read + 1);
        await next.StopAsync();

        Task<IHost> StartAsync(params (string Key, string Value)[] configuration) => Application.StartSiloAsync(
            shared.Client, _name, silo =>
            {
                silo.AddMemoryStreams("news");
                if (configuration.Length == 0)
                {
                    silo.UseDoozer(Application.Cluster).AddDoozerGrainStorage("readers", Application.Cluster);
                }
            }, configuration);
    }

    [Theory]
    [InlineData("Clustering", "ServiceKey", "elsewhere", "set ConnectionStrings:elsewhere")]
    [InlineData("Clustering", "ConnectionName", "", "Listen is not set")]
    [InlineData("Reminders", "ConnectionName", "elsewhere", "set ConnectionStrings:elsewhere")]
    [InlineData("Reminders", "ConnectionString", "", "Set ConnectionName")]
    [InlineData("GrainStorage:readers", "ServiceKey", "", "Orleans:GrainStorage:readers: no cluster is configured")]
    public async Task Configuration_WithoutAnAddress_IsRefusedInOneLine(string section, string key, string value, string expected)
    {
        var refused = await Assert.ThrowsAnyAsync<Exception>(() => Application.StartSiloAsync(
            shared.Client, _name, _ => { },
            [($"Orleans:{section}:ProviderType", "Doozer"), ($"Orleans:{section}:{key}", value)]));

        Assert.Contains(expected, refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', refused.Message);
    }

    [Fact]
    public async Task Cluster_Unreachable_IsAwaitedAtStartupAndReportedLater()
    {
        var doozer = DispatchProxy.Create<IDoozer, Outage>();
        var outage = (Outage)doozer;
        outage.Begin(shared.Client, calls: 3);
        using var silo = await Application.StartSiloAsync(
            doozer, _name, silo => silo.AddMemoryStreams("news").UseDoozer(Application.Cluster)
                .AddDoozerGrainStorage("readers", Application.Cluster));
        var reader = silo.Services.GetRequiredService<IGrainFactory>().GetGrain<IReader>("ben");

        // Membership, reminders and the check for an unfinished copy run in the background, and must not use up the failure.
        outage.Begin(shared.Client, calls: 1, new StateFiles(_name, "readers").Of(reader.GetGrainId(), "shelf"));
        var refused = await Assert.ThrowsAnyAsync<OrleansException>(() => reader.SubscribeAsync("gazette"));
        Assert.Contains("the test has an outage", refused.ToString(), StringComparison.Ordinal);
        await reader.SubscribeAsync("gazette");
        Assert.Equal(0, await UntilReadAsync(0));
        await silo.StopAsync();
    }

    [Fact]
    public async Task Storage_WithASerializerOfItsOwn_UsesIt()
    {
        using var silo = await Application.StartSiloAsync(
            shared.Client, _name, silo => silo.UseDoozer(Application.Cluster)
                .AddDoozerGrainStorage(
                    "carts", Application.Cluster, options => options.GrainStorageSerializer = new CartSerializer())
                .AddDoozerGrainStorage("json", Application.Cluster));
        var grain = GrainId.Parse("cart/1");
        foreach (var (storage, expected) in new[] { ("carts", "3 "), ("json", "\"Items\":3") })
        {
            await silo.Services.GetRequiredKeyedService<IGrainStorage>(storage)
                .WriteStateAsync("cart", grain, new GrainState<Cart> { State = new() { Items = 3 } });

            Assert.Contains(expected, (await shared.Client.GetAsync(new StateFiles(_name, storage).Of(grain, "cart")))!.Text,
                StringComparison.Ordinal);
        }

        await silo.StopAsync();
    }

    private static (string Key, string Value)[] Configuration =>
    [
        ("ConnectionStrings:coordination", Application.Cluster),
        ("Orleans:Clustering:ProviderType", "Doozer"), ("Orleans:Clustering:ServiceKey", "coordination"),
        ("Orleans:Reminders:ProviderType", "Doozer"), ("Orleans:Reminders:ConnectionName", "coordination"),
        ("Orleans:GrainStorage:PubSubStore:ProviderType", "Doozer"),
        ("Orleans:GrainStorage:PubSubStore:ServiceKey", "coordination"),
        ("Orleans:GrainStorage:readers:ProviderType", "Doozer"),
        ("Orleans:GrainStorage:readers:ConnectionString", Application.Cluster),
    ];

    /// <summary>Waits until ann has read the given number of issues, and returns her count.</summary>
    private async Task<int> UntilReadAsync(int issues)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        await foreach (var state in shared.Client.FollowAsync(new StateFiles(_name, "readers").Root + "/*/*", timeout.Token))
        {
            var shelf = state.Files.Values.Select(file => JsonSerializer.Deserialize<Shelf>(file.Value.Span)!).SingleOrDefault();
            if (shelf?.Issues >= issues)
            {
                return shelf.Issues;
            }
        }

        throw new InvalidOperationException("the watch of the reader's state completed unexpectedly");
    }
}
