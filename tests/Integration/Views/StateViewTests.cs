using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.Streaming.Tests;
using Orleans.Serialization;
using Orleans.Storage;
using static Orleans.Doozer.Views.Tests.ViewApplication;

namespace Orleans.Doozer.Views.Tests;

/// <summary>Views in the silos of applications that use a separate cluster.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StateViewTests : IsolatedStoreTest
{
    private static readonly string LongKey = new('k', 300);

    [Theory]
    [InlineData("plain")]
    [InlineData("compressed")]
    [InlineData("encrypted")]
    [InlineData("binary")]
    [InlineData("token")]
    [InlineData("skewed")]
    public async Task Query_AfterEachKindOfChangeOnAnotherSilo_EqualsTheStates(string route)
    {
        var token = route == "token" ? await Store.CreateTokenAsync("shop", write: ["/grain/shop/**"]) : null;
        var client = token is null ? Store.Client : Store.Connect(TestCluster.UseLongTimeouts, token).Client;
        using var writing = await ViewApplication.StartAsync(client, Configure);
        var writer = writing.Services;
        string[] keys = ["a/b *?", "ü", LongKey];
        await Task.WhenAll(keys.Select(key => writer.WriteAsync(key, $"first {key}")));
        await writer.WriteAsync("other", new Box { Text = "other" }, type: "namedstates");
        using var reading = await ViewApplication.StartAsync(client, Configure);
        var reader = reading.Services;
        Assert.Equal(keys.ToHashSet(), [.. await reader.IdsAsync()]);

        await writer.WriteAsync(LongKey, "second", value: 2);
        await writer.WriteAsync("ü", "omitted", Omitted);
        await writer.WriteAsync("a/b *?", box: null);

        Assert.Equal([new(LongKey, "second", 2)], await reader.View().FindAsync("second"));
        Assert.Empty(await reader.View().FindAsync($"first {LongKey}"));
        Assert.Empty(await reader.View().QueryAsync(row => row.Value != 2));

        // The token may not read the purges, which its view does not need.
        await writer.WriteAsync("kept", "kept");
        await writer.WriteAsync(LongKey, box: null);
        await Store.Client.PurgeAsync(DoozerPath.Parent(writer.PathOf(LongKey)));
        await Store.Client.PurgeAsync(writer.PathOf("kept"));
        Assert.Equal(["kept"], await reader.IdsAsync());
        await Assert.ThrowsAsync<DuplicateKeyException>(() => reader.WriteAsync("late", "kept"));

        void Configure(ISiloBuilder silo)
        {
            silo.AddViews<NamedStateGrain>().AddDoozerGrainStorageAsDefault(storage =>
            {
                storage.Compress = route == "compressed";
                storage.Encrypt = route == "encrypted";
                storage.EncryptionKeys = Batches.Keys;
            });
            if (route == "binary")
            {
                silo.Services.AddSingleton<IGrainStorageSerializer>(
                    each => new OrleansGrainStorageSerializer(each.GetRequiredService<Serializer>()));
            }

            if (route == "skewed")
            {
                silo.Services.AddKeyedSingleton<TimeProvider>(DoozerClock.ServiceKey, new FakeTimeProvider(Noon.AddYears(-9)));
            }
        }
    }

    [Fact]
    public async Task Query_AfterAPurgeOfOneGrain_ProjectsNoOtherStateAgain()
    {
        var projections = 0;
        using var host = await ViewApplication.StartAsync(Store.Client, silo => silo.AddDoozerGrainStorageAsDefault()
            .AddStateView<NamedStateGrain, Box, BoxRow>(
                (id, box) => new($"{id.Key}", box.Text, Interlocked.Increment(ref projections)))
            .Services.AddKeyedSingleton<TimeProvider>(DoozerClock.ServiceKey, new FakeTimeProvider()));
        await host.Services.WriteAsync("kept", "1");
        await host.Services.WriteAsync("erased", "2");
        var before = await host.Services.View().QueryAsync(row => row.Id == "kept");

        await host.Services.WriteAsync("erased", box: null);
        await Store.Client.PurgeAsync(DoozerPath.Parent(host.Services.PathOf("erased")));

        Assert.Equal(before, await host.Services.View().QueryAsync());
    }

    [Fact]
    public async Task Query_AStateIsDamaged_FailsAndNamesItUntilItIsRepaired()
    {
        using var host = await ViewApplication.StartAsync(Store.Client);
        var silo = host.Services;
        await silo.WriteAsync("good", "1");
        await silo.WriteAsync("bad", "2");
        var intact = (await Store.Client.GetAsync(silo.PathOf("bad")))!;

        await Store.Client.CreateAsync(silo.PathOf("later"), intact.Value);
        await Store.Client.Transaction().Delete(silo.PathOf("later")).CommitAsync();
        var damage = await Store.Client.SetAsync(intact.Path, "{ not JSON", Revision.Clobber);

        Assert.Contains("namedstate/bad", (await Assert.ThrowsAsync<OrleansException>(() => silo.View().FindAsync("1"))).Message);
        Assert.Contains("namedstate/bad", (await Assert.ThrowsAsync<OrleansException>(() => silo.WriteAsync("new", "3"))).Message);
        await silo.WriteAsync("good", "1", value: 1);
        await Store.Client.CreateAsync(silo.PathOf("worse"), "{ not JSON");
        var health = await silo.CheckAsync();
        await Store.Client.Transaction().Delete(silo.PathOf("worse")).CommitAsync();
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains($"doozer rollback {intact.Path} --to {damage.Value - 1}", health.Description);
        Assert.Contains("namedstate/worse", health.Description);
        await Assert.ThrowsAsync<OrleansException>(silo.IdsAsync);
        Assert.Contains(("doozer.view.unreadable", 1), Observe());

        await Store.Client.SetAsync(intact.Path, intact.Value, Revision.Clobber);
        Assert.Equal(["bad", "good"], await silo.IdsAsync());
        Assert.Equal(HealthStatus.Healthy, (await silo.CheckAsync()).Status);
        Assert.Contains(("doozer.view.rows", 2), Observe());
    }

    [Fact]
    public async Task Query_ANameRecordIsMissing_FailsUntilItReturns()
    {
        using var host = await ViewApplication.StartAsync(Store.Client);
        await host.Services.WriteAsync(LongKey, "1");
        var state = (await Store.Client.GetAsync(host.Services.PathOf(LongKey)))!;
        var record = (await Store.Client.GetAsync(OrleansFiles.FindNameRecord(state.Path)!))!;

        await Store.Client.Transaction().Delete(record.Path).Set(state.Path, state.Value).CommitAsync();

        Assert.Contains("name record", (await Assert.ThrowsAsync<OrleansException>(host.Services.IdsAsync)).Message);
        await Store.Client.CreateAsync(record.Path, record.Value);
        Assert.Equal([LongKey], await host.Services.IdsAsync());
    }

    [Fact]
    public async Task Query_TokenDoesNotCoverTheStates_FailsWithTheDenial()
    {
        var token = await Store.CreateTokenAsync("shop", write: ["/grain/shop/Default/namedstate%2F1/*"]);
        using var host = await ViewApplication.StartAsync(Store.Connect(token: token).Client);

        Assert.Equal(DoozerErrorCode.AccessDenied, (await Assert.ThrowsAsync<DoozerException>(host.Services.IdsAsync)).Code);
        Assert.Equal(HealthStatus.Degraded, (await host.Services.CheckAsync()).Status);
    }

    [Fact]
    public async Task Query_EachNodeIsPartitionedInTurn_IncludesEveryAcknowledgedWrite()
    {
        using var writing = await ViewApplication.StartAsync(Store.Connect().Client);
        using var reading = await ViewApplication.StartAsync(Store.Connect().Client);
        for (var node = 0; node < Cluster.Size; node++)
        {
            await reading.Services.IdsAsync();
            await Store.PartitionNodeAsync(node);
            await writing.Services.WriteAsync($"{node}", $"{node}");

            Assert.Single(await reading.Services.View().FindAsync($"{node}"));
            await Store.HealAsync();
        }
    }

    [Fact]
    public async Task Query_WithoutAQuorum_FailsInsteadOfAnsweringFromMemory()
    {
        var time = new FakeTimeProvider();
        using var host = await ViewApplication.StartAsync(Store.Client, silo => silo.AddDoozerGrainStorageAsDefault()
            .AddViews<NamedStateGrain>().Services.AddKeyedSingleton<TimeProvider>(DoozerClock.ServiceKey, time));
        await host.Services.WriteAsync("a", "1");
        await host.Services.IdsAsync();
        Store.LoseQuorum();

        var query = host.Services.IdsAsync();
        time.Advance(TimeSpan.FromSeconds(15));

        await Assert.ThrowsAsync<DoozerUnavailableException>(() => query);
        await Store.HealAsync();
        Assert.Equal(["a"], await host.Services.IdsAsync());
    }

    [Theory]
    [InlineData("interface", "concrete")]
    [InlineData("abstract", "concrete")]
    [InlineData("other state", "0 states")]
    [InlineData("two states", "2 states")]
    [InlineData("other storage", "'memory'")]
    [InlineData("missing storage", "'second'")]
    [InlineData("same row", "twice")]
    [InlineData("same key", "twice")]
    public async Task Start_WithAWrongRegistration_Fails(string mistake, string cause)
    {
        var start = ViewApplication.StartAsync(Store.Client, silo => Register(silo.AddDoozerGrainStorageAsDefault()));

        Assert.Contains(cause, (await Assert.ThrowsAsync<OrleansConfigurationException>(() => start)).Message);

        ISiloBuilder Register(ISiloBuilder silo) => mistake switch
        {
            "interface" => silo.AddViews<IScriptedGrain>(),
            "abstract" => silo.AddViews<StateGrain>(),
            "other state" => silo.AddUniqueKey<NamedStateGrain, BoxRow>("text", row => row.Text),
            "two states" => silo.AddViews<TwoStatesGrain>(),
            "other storage" => silo.AddMemoryGrainStorage("memory").AddViews<MemoryStateGrain>(),
            "missing storage" => silo.AddViews<SecondStoreGrain>(),
            "same row" => silo.AddViews<NamedStateGrain>().AddStateView<UnnamedStateGrain, Box, BoxRow>((_, _) => null),
            _ => silo.AddViews<NamedStateGrain>().AddUniqueKey<NamedStateGrain, Box>("text", _ => null),
        };
    }

    private static List<(string Name, double Value)> Observe()
    {
        var values = new List<(string, double)>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == "Orleans.Doozer.Views")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((instrument, value, _, _) => values.Add((instrument.Name, value)));
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }
}
