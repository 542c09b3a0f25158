using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.Streaming.Tests;

namespace Orleans.Doozer.Views.Tests;

public class MemberGrain([PersistentState("state")] IPersistentState<Box> state) : StateGrain(state);

public sealed class AdministratorGrain([PersistentState("state")] IPersistentState<Box> state) : MemberGrain(state);

[GrainType("mall")]
public sealed class MallGrain([PersistentState("state")] IPersistentState<Box> state) : StateGrain(state);

[GrainType("mall/shelf")]
public sealed class ShelfGrain([PersistentState("state")] IPersistentState<Box> state) : StateGrain(state);

[GrainType("mall/stairs")]
public sealed class StairsGrain([PersistentState("steps")] IPersistentState<Box> state) : StateGrain(state);

/// <summary>A view has the states of its class and no others, and one state's trouble stays with that state.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ViewCoverageTests : IsolatedStoreTest
{
    [Theory]
    [InlineData(0, true, "AddUniqueKey")]
    [InlineData(1, true, "AddUniqueKey")]
    [InlineData(2, false, "AddStateView")]
    [InlineData(2, true, null)]
    public async Task Start_ASubclassLacksARegistration_FailsAndNamesIt(int keys, bool hasView, string? remedy)
    {
        var error = await Record.ExceptionAsync(async () =>
            (await ViewApplication.StartAsync(Store.Client, silo => Register(silo.AddDoozerGrainStorageAsDefault()))).Dispose());

        Assert.Matches(remedy is null ? "^$" : $"{nameof(AdministratorGrain)}.*{remedy}", error?.Message ?? "");

        void Register(ISiloBuilder silo)
        {
            silo.AddViews<MemberGrain>().AddUniqueKey<MemberGrain, Box>("value", box => $"{box.Value}");
            for (var key = 0; key < keys; key++)
            {
                silo.AddUniqueKey<AdministratorGrain, Box>($"{key}", _ => null);
            }

            if (hasView)
            {
                silo.AddStateView<AdministratorGrain, Box, string>((_, _) => null);
            }
        }
    }

    [Fact]
    public async Task Query_AnotherTypeStartsWithThisOne_HasOnlyItsOwnStates()
    {
        using var host =
            await ViewApplication.StartAsync(Store.Client, silo => silo.AddDoozerGrainStorageAsDefault().AddViews<MallGrain>());

        await host.Services.WriteAsync("b", new Box { Text = "1" }, type: "mall/shelf");
        await host.Services.WriteAsync("stairs/a", new Box { Text = "1" }, type: "mall");

        Assert.Equal(["stairs/a"], await host.Services.IdsAsync());
        await CommitApplication.ThrowsAsync(() => host.Services.WriteAsync("shelf/c", new Box(), type: "mall"), "'mall/shelf'");
    }

    [Theory]
    [InlineData("row", false)]
    [InlineData("row's key", false)]
    [InlineData("unique key", false)]
    [InlineData("row", true)]
    public async Task Write_AFunctionThrowsForIt_FailsAlone(string function, bool encrypts)
    {
        using var host = await ViewApplication.StartAsync(Store.Client, silo => silo
            .AddDoozerGrainStorageAsDefault(storage => (storage.Encrypt, storage.EncryptionKeys) = (encrypts, Batches.Keys))
            .AddUniqueKey<NamedStateGrain, Box>("text", box => Accept("unique key", box.Text))
            .AddStateView<NamedStateGrain, Box, BoxRow>(
                (id, box) => new($"{id.Key}", Accept("row", box.Text), 0), row => Accept("row's key", row.Text)));
        await host.Services.WriteAsync("north", "1");

        var error = await Assert.ThrowsAsync<OrleansException>(() => host.Services.WriteAsync("south", "secret"));

        Assert.Equal(!encrypts, error.ToString().Contains("secret"));
        await host.Services.WriteAsync("west", "2");
        Assert.Equal(["north", "west"], await host.Services.IdsAsync());

        string? Accept(string place, string? text) => place == function && text == "secret" ? throw new FormatException(text) : text;
    }

    [Fact]
    public async Task Write_ValueChangesInItsBytes_IsComparedAsItIsStored()
    {
        using var host = await ViewApplication.StartAsync(Store.Client);
        var halfAnEmoji = "Ann😀"[..4];
        await host.Services.WriteAsync("first", halfAnEmoji);

        await Assert.ThrowsAsync<DuplicateKeyException>(() => host.Services.WriteAsync("second", halfAnEmoji));
    }

    [Fact]
    public async Task Backfill_TheFunctionThrowsForTheOldStates_RepairsEachAndNoErrorSuggestsACommand()
    {
        using (var earlier = await ViewApplication.StartAsync(Store.Client, silo => silo.AddDoozerGrainStorageAsDefault()))
        {
            await earlier.Services.WriteAsync("ann", new Box());
            await earlier.Services.WriteAsync("bob", new Box());
        }

        using var host = await ViewApplication.StartAsync(Store.Client, silo => silo.AddDoozerGrainStorageAsDefault()
            .AddUniqueKey<NamedStateGrain, Box>("text", box => box.Text!.ToLowerInvariant())
            .Services.AddHealthChecks().AddDoozerViews());
        var health = await host.Services.CheckAsync();
        Assert.Contains("namedstate/bob", health.Description);
        Assert.DoesNotContain("rollback", health.Description);

        await Assert.ThrowsAsync<OrleansException>(() => host.Services.WriteAsync("eve", "a"));
        await host.Services.WriteAsync("ann", "a");
        await Assert.ThrowsAsync<DuplicateKeyException>(() => host.Services.WriteAsync("bob", "A"));
        await host.Services.WriteAsync("bob", "b");
        await host.Services.WriteAsync("eve", "e");

        Assert.Equal(HealthStatus.Healthy, (await host.Services.CheckAsync()).Status);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("""{"Value":""", true)]
    [InlineData("""{"$type":"Shop.NewerBox, Shop"}""", false)]
    [InlineData("""{"Value":"many"}""", false)]
    public async Task State_CannotBeDeserialized_FailsItsGrainAndItsViewWithACommandOnlyIfItIsDamaged(string text, bool isDamaged)
    {
        using var host = await ViewApplication.StartAsync(Store.Client);
        await Store.Client.CreateAsync(host.Services.PathOf("ann"), text);

        var read = await Assert.ThrowsAsync<OrleansException>(() => host.Services.WriteAsync("ann", "1"));
        var query = await Assert.ThrowsAsync<OrleansException>(host.Services.IdsAsync);

        Assert.All([read, query], error => Assert.Equal(isDamaged, error.Message.Contains("doozer rollback")));
        Assert.All([read, query], error => Assert.Equal(isDamaged, error.Message.Contains($"--store {Store.Client.Store}")));
    }

    [Fact]
    public async Task Readiness_OfAStartingSilo_WaitsOnlyForTheFirstLoad()
    {
        Store.LoseQuorum();
        using var host = await ViewApplication.StartAsync(Store.Client);
        Assert.Equal(HealthStatus.Unhealthy, await CheckAsync());

        await Store.HealAsync();
        await Store.Client.CreateAsync(host.Services.PathOf("ann"), "{ not JSON");
        await Assert.ThrowsAsync<OrleansException>(host.Services.IdsAsync);
        Store.LoseQuorum();

        Assert.Equal(HealthStatus.Healthy, await CheckAsync());
        await Store.HealAsync();

        async Task<HealthStatus> CheckAsync() => (await host.Services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync(check => check.Tags.Contains("ready"))).Status;
    }
}
