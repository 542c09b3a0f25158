using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.Streaming.Tests;

namespace Orleans.Doozer.Views.Tests;

/// <summary>Unique keys in grains, in concurrent silos, and after an operator's changes.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class UniqueKeyTests : IsolatedStoreTest
{
    [Fact]
    public Task Write_PersistentStateTakesAKey_ConflictsWriteNothing() => RequireConflictsWriteNothingAsync<NamedStateGrain>();

    [Fact]
    public Task Write_InheritedStateTakesAKey_ConflictsWriteNothing() => RequireConflictsWriteNothingAsync<InheritedBoxGrain>();

    [Fact]
    public Task Write_ReentrantGrainTakesAKey_ConflictsWriteNothing() => RequireConflictsWriteNothingAsync<ReentrantBoxGrain>();

    [Fact]
    public async Task Write_StorageAndRoutingSilosRaceForFewValues_GivesEachToOneGrain()
    {
        await using var cluster = await TestCluster.StartAsync(
            3, options => options.ConfigureSilo = silo => silo.AddDoozerGrainStorageAsDefault().AddViews<NamedStateGrain>()
                .Services.AddDoozerClient());
        IServiceProvider[] silos =
            [.. cluster.Nodes.Select(node => node.Services), (await cluster.AddRoutingSiloAsync()).ServiceProvider];

        var refusals = await Task.WhenAll(Enumerable.Range(0, 200).Select(
            number => Record.ExceptionAsync(() => silos[number % 4].WriteAsync($"{number}", $"{number / 8}"))));

        Assert.Equal(175, refusals.Count(refusal => refusal is DuplicateKeyException));
        Assert.Equal(25, refusals.Count(refusal => refusal is null));
        foreach (var silo in silos)
        {
            Assert.Equal(25, (await silo.View().QueryAsync()).DistinctBy(row => row.Text).Count());
        }
    }

    [Theory]
    [InlineData("same", false)]
    [InlineData(null, true)]
    public async Task Write_KeepsOrGivesUpItsValue_WritesAFenceOnlyForTheLatter(string? next, bool writesFence)
    {
        using var host = await ViewApplication.StartAsync(Store.Client);
        await host.Services.WriteAsync("ann", "same");
        var before = await Store.Client.RevisionAsync();

        await host.Services.WriteAsync("ann", new Box { Text = next, Value = 1 });

        var written = Store.Client.WalkAsync("/grain/**").Where(file => file.Revision > before);
        Assert.Equal(writesFence, await written.AnyAsync(file => OrleansFiles.IsFence(file.Path)));
    }

    [Fact]
    public async Task Silo_AnOperatorHasDuplicatedAValue_LogsBothGrains()
    {
        using var log = new LogLines();
        using var host = await ViewApplication.StartAsync(Store.Client, silo => silo.AddDoozerGrainStorageAsDefault()
            .AddViews<NamedStateGrain>().ConfigureLogging(logging => logging.AddProvider(log)));
        var silo = host.Services;
        await silo.WriteAsync("ann", "secret");

        await Store.Client.CreateAsync(silo.PathOf("bob"), (await Store.Client.GetAsync(silo.PathOf("ann")))!.Value);

        await log.UntilAsync(line => line.Contains("namedstate/ann and namedstate/bob", StringComparison.Ordinal));
        Assert.DoesNotContain(log.All, line => line.Contains("secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Write_AnOperatorHasDuplicatedAValue_BothGrainsKeepItAndTheHealthCheckNamesThem()
    {
        using var host = await ViewApplication.StartAsync(Store.Client);
        var silo = host.Services;
        await silo.WriteAsync("ann", "secret");
        var copied = (await Store.Client.GetAsync(silo.PathOf("ann")))!.Value;

        await Store.Client.CreateAsync(silo.PathOf("bob"), copied);

        await silo.WriteAsync("ann", "secret", value: 1);
        await silo.WriteAsync("bob", "secret", value: 2);
        await Assert.ThrowsAsync<DuplicateKeyException>(() => silo.WriteAsync("eve", "secret"));
        var health = await silo.CheckAsync();
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("namedstate/ann and namedstate/bob", health.Description);
        Assert.DoesNotContain("secret", health.Description);

        await silo.WriteAsync("ann", box: null);
        await silo.WriteAsync("bob", "other");
        await silo.WriteAsync("eve", "secret");
        Assert.Equal(HealthStatus.Healthy, (await silo.CheckAsync()).Status);
    }

    [Fact]
    public async Task Write_StateHasTwoKeys_IsRefusedIfEitherIsTakenWhateverTheOtherIs()
    {
        using var host = await ViewApplication.StartAsync(Store.Client, silo => silo.AddDoozerGrainStorageAsDefault()
            .AddViews<NamedStateGrain>()
            .AddUniqueKey<NamedStateGrain, Box>("value", box => box.Value == 0 ? null : $"{box.Value}"));
        await host.Services.WriteAsync("ann", "taken", 1);
        await host.Services.WriteAsync("bob", "own", 2);
        (string? Text, int Value, string Key)[] writes =
        [
            (null, 1, "value"), ("own", 1, "value"), ("free", 1, "value"),
            ("taken", 0, "text"), ("taken", 2, "text"), ("taken", 3, "text"),
        ];

        await Assert.AllAsync(writes, async write =>
        {
            var refusal = await Assert.ThrowsAsync<DuplicateKeyException>(
                () => host.Services.WriteAsync("bob", new Box { Text = write.Text, Value = write.Value }));
            Assert.Equal(write.Key, refusal.KeyName);
        });
    }

    [Fact]
    public async Task Write_InAFullStore_TakesNoKeyAndQueriesStillWork()
    {
        await using var cluster =
            await TestCluster.StartAsync(1, options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = 2_000_000);
        using var host = await ViewApplication.StartAsync(cluster.Client);
        await host.Services.WriteAsync("ann", "1");
        await cluster.Client.CreateAsync("/ballast/1", new byte[1_000_000]);
        await cluster.Client.CreateAsync("/ballast/2", new byte[1_000_000]);

        await Assert.ThrowsAsync<OrleansException>(() => host.Services.WriteAsync("bob", "2"));

        Assert.Equal(["ann"], await host.Services.IdsAsync());
        await cluster.Client.Transaction().Delete("/ballast/1").CommitAsync();
        await host.Services.WriteAsync("eve", "2");
    }

    private static async Task RequireConflictsWriteNothingAsync<TGrain>()
    {
        await using var application = await CommitApplication.StartAsync(silo => silo.AddViews<TGrain>());
        await application.RunAsync<TGrain>("ann", grain => TakeAsync(grain, "taken", publishes: false));
        await application.RunAsync<TGrain>("bob", grain => TakeAsync(grain, "own", publishes: true));

        foreach (var publishes in new[] { false, true })
        {
            var refusal = await Assert.ThrowsAsync<DuplicateKeyException>(
                () => application.RunAsync<TGrain>("bob", grain => TakeAsync(grain, "taken", publishes)));
            Assert.Equal("text", refusal.KeyName);

            // A grain that catches the refusal must not keep the refused value either.
            await application.RunAsync<TGrain>(
                "bob", grain => Assert.ThrowsAsync<DuplicateKeyException>(() => TakeAsync(grain, "taken", publishes)));
            string? kept = null;
            await application.RunAsync<TGrain>("bob", grain => Task.FromResult(kept = grain.Box.Text));
            Assert.Equal("own", kept);
        }

        // A write that keeps its value needs no fence.
        await application.RunAsync<TGrain>("bob", grain => grain.StepAsync());
        var last = application.Scripts.Sent.Last(sent => sent.Then[^1].Path.Contains("bob", StringComparison.Ordinal));
        Assert.Single(last.Then, IsState);
        await application.ExpectAsync<TGrain>("bob", 2, 1, 2);
        Assert.Equal([new("ann", "taken", 0), new("bob", "own", 2)], await application.Silo.View().QueryAsync());

        static bool IsState(DoozerWrite write) => DoozerPath.IsAtOrBelow(write.Path, OrleansFiles.States);
    }

    private static Task TakeAsync(ICommitter grain, string text, bool publishes)
    {
        grain.Box.Text = text;
        return publishes ? grain.StepAsync() : grain.WriteAsync();
    }
}
