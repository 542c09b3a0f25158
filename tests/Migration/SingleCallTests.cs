using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Runtime.Hosting;
using Orleans.Storage;
using StackExchange.Redis;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Tests <c>MoveToDoozerAsync</c> with Redis.</summary>
[Collection(nameof(RedisFixture))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class SingleCallTests(RedisFixture servers) : RedisTest(servers)
{
    [Fact]
    public Task SingleCall_SubscriptionsInAnotherDatabase_KeepsEveryAnswer() =>
        SingleCallTrip.RunAsync(WithOptions("PubSubStore", UseSecondDatabase), Servers.Doozer);

    [Fact]
    public async Task Silo_AfterOnlyARehearsal_FailsItsStoragesUntilTheDataIsAccepted()
    {
        await FillRedisAsync("ann");
        var app = Move(Redis);
        await app.SucceedsAsync("in rehearse");

        await app.RunOnDoozerAsync(async shop =>
        {
            await app.Log.UntilAsync(line => line.Contains("is unfinished", StringComparison.Ordinal));
            var storage = shop.Services.GetRequiredKeyedService<IGrainStorage>("named");
            var failure = await Assert.ThrowsAsync<OrleansException>(
                () => storage.WriteStateAsync("order", GrainId.Parse("order/1"), new GrainState<Text>(new())));
            await app.FailsAsync("out rehearse overwrite", CopyProblemKind.UnfinishedSource);

            Assert.Matches("is unfinished.*StartWithoutCopy", failure.Message);
            Assert.Equal(HealthStatus.Unhealthy, await CheckAsync(shop));
        });

        app.Settings["StartWithoutCopy"] = "true";
        await app.RunOnDoozerAsync(async shop =>
        {
            Assert.Equal("ann", await shop.Cart("ann").GetAsync());
            Assert.Equal(HealthStatus.Healthy, await CheckAsync(shop));
        });
        await app.FailsAsync("in finish", CopyProblemKind.TargetInUse);
    }

    [Theory]
    [InlineData(null, "no marker")]
    [InlineData("{", "cannot be read")]
    public async Task Silo_MarkerIsMissingOrInvalid_ServesOnlyOnceItIsBack(string? marker, string cause)
    {
        await FillRedisAsync("ann");
        var app = Move(Redis);
        await app.SucceedsAsync("in finish");
        var store = Servers.Doozer.Client;
        var file = await store.WalkAsync($"/grain/{ServiceId}/**/doozer-copy").SingleAsync();
        await store.DeleteAsync(file.Path, Revision.Clobber);
        if (marker is not null)
        {
            await store.CreateAsync(file.Path, marker);
        }

        await app.RunOnDoozerAsync(async shop =>
        {
            var storage = shop.Services.GetRequiredKeyedService<IGrainStorage>("Default");
            var failure = await Assert.ThrowsAsync<OrleansException>(
                () => storage.ReadStateAsync("cart", GrainId.Parse("cart/ann"), new GrainState<Text>(new())));
            Assert.Matches($"{cause}.*StartWithoutCopy", failure.Message);
            Assert.Equal(HealthStatus.Unhealthy, await CheckAsync(shop));

            await store.SetAsync(file.Path, file.Value, Revision.Clobber);

            await Wait.UntilAsync(async () => await CheckAsync(shop) == HealthStatus.Healthy, "the silo is ready");
            Assert.Equal("ann", await shop.Cart("ann").GetAsync());
        });
    }

    [Fact]
    public async Task Pass_ApplicationSetsEncryptState_WritesAsItsSilosWill()
    {
        await FillRedisAsync("ann");
        var keys = EncryptionKeys.Parse(EncryptionKeys.Generate());
        var app = Move(Redis.With(silo => silo.Services.ConfigureAll<DoozerGrainStorageOptions>(
            storage => storage.EncryptionKeys = keys)));
        app.Settings["Orleans:Doozer:EncryptState"] = "true";

        await app.SucceedsAsync("in finish", "encryption is on");

        await app.RunOnDoozerAsync(async shop => await shop.Cart("bob").SetAsync(await shop.Cart("ann").GetAsync()));
        Assert.StartsWith("doozer:jwe:", await ReadDoozerAsync("ann"), StringComparison.Ordinal);
        Assert.StartsWith("doozer:jwe:", await ReadDoozerAsync("bob"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silo_OnlyRemindersMove_ServesThemOnlyAfterTheCopy()
    {
        await Redis.RunAsync(shop => shop.Listener("first").StartAsync());
        var app = Move(Redis);
        app.Configure = move => move.SkippedStorages.UnionWith(Shop.Storages);
        await app.RunOnDoozerAsync(async shop =>
        {
            var reminders = shop.Services.GetRequiredService<IReminderTable>();
            await Assert.ThrowsAsync<OrleansException>(() => reminders.ReadRows(GrainId.Parse("listener/first")));
            Assert.Equal(HealthStatus.Unhealthy, await CheckAsync(shop));
        });

        await app.SucceedsAsync("in finish overwrite");

        await app.RunOnDoozerAsync(async shop => Assert.Equal(HealthStatus.Healthy, await CheckAsync(shop)));
    }

    [Fact]
    public async Task Silo_AspireSettingsAndRedisIsOff_StartsAndKeepsItsSerializer()
    {
        var isOff = false;
        var app = Move(new(ServiceId, ServiceId, silo => silo.Services
            .AddKeyedSingleton<IGrainStorageSerializer>("own", new NamingSerializer(JsonNamingPolicy.SnakeCaseUpper))
            .AddKeyedSingleton<IConnectionMultiplexer>(
                "redis", (_, _) => isOff ? throw new IOException("off") : ConnectionMultiplexer.Connect(Servers.Address))));
        foreach (var section in Shop.Storages.Select(name => $"GrainStorage:{name}").Concat(["Clustering", "Reminders"]))
        {
            app.Settings[$"Orleans:{section}:ProviderType"] = "Redis";
            app.Settings[$"Orleans:{section}:ServiceKey"] = "redis";
        }

        app.Settings["Orleans:GrainStorage:Default:SerializerKey"] = "own";
        await app.RunOnOldAsync(shop => shop.Cart("ann").SetAsync("tea"));
        Assert.DoesNotContain("serializer", await app.SucceedsAsync("in finish"), StringComparison.Ordinal);

        // A storage that stays still gets the application's multiplexer.
        app.Configure = move => move.SkippedStorages.Add("named");
        await app.RunOnDoozerAsync(shop => shop.Grains.GetGrain<IOrder>(1).SetAsync("stays"));
        Assert.True(await Servers.Database.KeyExistsAsync($"{ServiceId}/state/order/1/order"));

        app.Configure = null;
        isOff = true;
        await app.RunOnDoozerAsync(async shop => await shop.Cart("bob").SetAsync(await shop.Cart("ann").GetAsync()));
        Assert.Equal("""{"VALUE":"tea"}""", await ReadDoozerAsync("bob"));
    }

    [Fact]
    public async Task Pass_RecordsOfARemovedClass_AreOneProblemAndStayInTheSource()
    {
        await FillRedisAsync("ann");
        RedisKey[] keys = [.. Enumerable.Range(0, 50).Select(key => $"{ServiceId}/state/gone/{key}/old")];
        await Task.WhenAll(keys.Select(key => Servers.Database.HashSetAsync(key, [new("etag", "1"), new("data", "{}")])));
        await Servers.Database.HashSetAsync($"{ServiceId}/state/cleared/1/old", [new("etag", "1"), new("data", "")]);
        var app = Move(Redis);

        await app.FailsAsync(
            "in finish", CopyProblemKind.UnknownKey, "50 records", "LeftBehind.Add(\"gone/old\")", "Problems: 1.");
        app.Configure = move => move.LeftBehind.Add("gone/old");
        await app.SucceedsAsync("in finish", "Left behind");
        await app.RunOnDoozerAsync(shop => shop.Cart("ann").SetAsync("newer"));
        await app.SucceedsAsync("out finish overwrite");

        Assert.All(keys, key => Assert.Equal("{}", Servers.Database.HashGet(key, "data")));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Pass_ProvidersInMemory_StayThere()
    {
        var app = Move(Redis.With(silo => silo.UseInMemoryReminderService().AddMemoryGrainStorage("cache")));
        await FillRedisAsync("ann");

        await app.SucceedsAsync("in finish", "Storage cache is not copied", "Reminders are not copied");

        await app.RunOnDoozerAsync(async shop =>
        {
            Assert.IsType<MemoryGrainStorage>(shop.Services.GetRequiredKeyedService<IGrainStorage>("cache"));
            await shop.Listener("first").StartAsync();
        });
        Assert.Empty(await Servers.Doozer.Client.WalkAsync($"/reminder/{ServiceId}/**").ToListAsync());
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Pass_CustomKeyFunction_FailsUntilTheApplicationListsTheKeys()
    {
        var app = Move(WithOptions("Default", redis => redis.GetStorageKey = KeyOf));
        await app.RunOnOldAsync(shop => shop.Cart("eu_ann").SetAsync("ann"));

        await app.FailsAsync("in rehearse", CopyProblemKind.Configuration, "GetStorageKey", "Keys[\"Default\"]");
        app.Configure = move => move.Keys["Default"] = StateKeys.FromGrainIds(
            _ => AsyncEnumerable.Repeat(GrainId.Parse("cart/eu_ann"), 1), _ => Task.FromResult(1L));

        await app.SucceedsAsync("in finish", "Default: 1 written", "was not checked");

        // The function rejects the other spelling that the copy tries.
        RedisKey KeyOf(string state, GrainId grain) =>
            grain.Key.ToString() == "eu/ann" ? throw new FormatException() : $"{ServiceId}:{grain}:{state}";
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Pass_StateNamesAProviderThatIsNoGrainStorage_FailsUntilThatNameIsSkipped()
    {
        await FillRedisAsync("ann");
        var app = Move(Redis);
        app.Configure = move => move.ExtraStates.Add(new("bank", "balance", "TransactionStore"));

        await app.FailsAsync("in rehearse", CopyProblemKind.Configuration, "'TransactionStore'", "SkippedStorages");
        app.Configure += move => move.SkippedStorages.Add("TransactionStore");
        await app.SucceedsAsync("in finish");

        await app.RunOnDoozerAsync(async shop => Assert.Equal("ann", await shop.Cart("ann").GetAsync()));
    }

    [Fact]
    public Task Pass_UnknownProvider_NamesTheRemedy() =>
        Move(Redis.With(silo => silo.Services.AddGrainStorage("own", (_, _) => new ConfigurationTests.OwnStorage())))
            .FailsAsync("in rehearse", CopyProblemKind.Configuration, "OwnStorage", "SkippedStorages");

    [Theory]
    [InlineData("in")]
    [InlineData("in finsh")]
    [InlineData("out rehearse overwrit")]
    public Task Command_Invalid_PrintsTheUsage(string command) => Move(Redis).CopyAsync(command, "Usage:");

    [Theory]
    [InlineData("", "Default")]
    [InlineData("true", "default")]
    public async Task Switch_EmptySettingOrMisspelledStorage_IsRejected(string setting, string storage)
    {
        var builder = Shop.CreateBuilder(ServiceId, ServiceId, Redis.AddProviders, new() { ["UseDoozer"] = setting });

        await Assert.ThrowsAsync<OrleansConfigurationException>(
            () => builder.MoveToDoozerAsync([], move => move.SkippedStorages.Add(storage)));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task SingleCall_HostBuilder_CopiesAndSwitches()
    {
        await FillRedisAsync("ann");

        Assert.True(await Create().MoveToDoozerAsync(["copy", "in", "finish", "--Other=setting"], Configure));
        var builder = Create();
        Assert.False(await builder.MoveToDoozerAsync([], Configure));

        using var host = builder.Build();
        Assert.Equal(CopyStage.Finished, (await CopyStatus.ReadAsync(host.Services)).Stage);

        IHostBuilder Create() => new HostBuilder()
            .ConfigureAppConfiguration(settings => settings.AddInMemoryCollection(
                [new("DOOZER_URI", Servers.Doozer.ConnectionString), new("EmptyStorages", "named"), new("UseDoozer", "true")]))
            .UseOrleans(silo => Redis.AddProviders(
                silo.Configure<ClusterOptions>(ids => (ids.ClusterId, ids.ServiceId) = (Redis.ClusterId, ServiceId))));

        static void Configure(MoveOptions move)
        {
            move.SeparateCluster = true;
            move.Parallelism = 1;
            move.SkipReminders = true;
            move.Output = TextWriter.Null;
            move.Progress = TextWriter.Null;
        }
    }

    private static async Task<HealthStatus> CheckAsync(Shop shop) =>
        (await shop.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Tags.Contains("ready")))
        .Status;

    private MovingShop Move(Deployment old) => new(old, Servers.Doozer.ConnectionString);
}
