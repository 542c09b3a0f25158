namespace Orleans.Doozer.Migration.Tests;

/// <summary>Tests that no state is skipped or returns because of its key.</summary>
[Collection(nameof(RedisFixture))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class KeyTests(RedisFixture servers) : RedisTest(servers)
{
    [Fact]
    public async Task Pass_TruncatedList_FailsAndSucceedsWithTheWholeList()
    {
        await FillRedisAsync("ann", "bob");
        var truncated = Redis.WithKeys(ListWithout("bob")).CopyTo(Doozer);

        await truncated.RehearseAsync().FailsAsync(CopyProblemKind.KeyMismatch, "has 2 Redis keys, but the count is 3");
        await truncated.FinishAsync().FailsAsync(CopyProblemKind.KeyMismatch);
        await Redis.CopyTo(Doozer).FinishAsync().SucceedsAsync();

        Assert.NotNull(await ReadDoozerAsync("bob"));
    }

    [Fact]
    public async Task Pass_ListOmitsAStateThatTheTargetHas_KeepsTheState()
    {
        await FillRedisAsync("ann", "bob");
        await Redis.CopyTo(Doozer).RehearseAsync().SucceedsAsync();

        await Redis.WithKeys(ListWithout("bob")).CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.KeyMismatch);

        Assert.Contains("bob", await ReadDoozerAsync("bob"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pass_SourceHasLostAllStates_KeepsTheTarget()
    {
        await FillRedisAsync("ann");
        await Redis.CopyTo(Doozer).RehearseAsync().SucceedsAsync();
        await Servers.Database.KeyDeleteAsync(RedisKeyOf("ann"));

        await Redis.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.EmptySource, ServiceId);

        Assert.Contains("ann", await ReadDoozerAsync("ann"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pass_OneStorageHasLostAllStates_KeepsThemUntilItIsNamedAsEmpty()
    {
        await Redis.RunAsync(
            shop => Task.WhenAll(shop.Cart("ann").SetAsync("ann"), shop.Grains.GetGrain<IOrder>(1).SetAsync("1")));
        await Redis.CopyTo(Doozer).RehearseAsync().SucceedsAsync();
        await Servers.Database.KeyDeleteAsync($"{ServiceId}/state/order/1/order");
        var copy = Redis.CopyTo(Doozer);
        copy.EmptyStorages.Clear();

        await copy.FinishAsync().FailsAsync(CopyProblemKind.EmptySource, "order/1", "EmptyStorages");
        copy.EmptyStorages.Add("named");

        Assert.Equal(1, (await copy.FinishAsync().SucceedsAsync()).States["named"].Removed);
    }

    [Fact]
    public async Task Pass_StorageOfAGrainClassHasNoKey_Fails()
    {
        await FillRedisAsync("ann");
        var copy = Redis.CopyTo(Doozer);
        copy.EmptyStorages.Clear();

        await copy.RehearseAsync().FailsAsync(CopyProblemKind.EmptySource, "storage 'named', which");
    }

    [Fact]
    public async Task Pass_SourceHasLostAllReminders_KeepsThemUntilThatIsAllowed()
    {
        await Redis.RunAsync(shop => Task.WhenAll(shop.Cart("ann").SetAsync("ann"), shop.Listener("first").StartAsync()));
        await Redis.CopyTo(Doozer).RehearseAsync().SucceedsAsync();
        Assert.True(await Servers.Database.KeyDeleteAsync($"{ServiceId}/reminders"));
        var allowed = new ProviderCopy(ServiceId, Redis.CreateSide(), Doozer.CreateSide())
        {
            EmptyReminders = true,
            EmptyStorages = { "named" },
            Progress = TextWriter.Null,
        };

        await Redis.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.EmptySource, "EmptyReminders");

        Assert.Equal(1, (await allowed.FinishAsync().SucceedsAsync()).Reminders.Removed);
    }

    [Fact]
    public async Task WayBack_ListOfTheTargetIsFromAnotherDatabase_Fails()
    {
        await Doozer.RunAsync(shop => shop.Cart("ann").SetAsync("ann"));

        await Doozer.CopyTo(Redis.WithKeys(ListOf())).FinishAsync().FailsAsync(CopyProblemKind.KeyMismatch, "same database");
    }

    [Fact]
    public async Task Pass_KeyThatNoClassDeclares_FailsUntilItIsDeclared()
    {
        await FillRedisAsync("ann");
        await Servers.Database.HashSetAsync($"{ServiceId}/state/gone/k/old", [new("etag", "1"), new("data", "{}")]);
        var copy = Redis.CopyTo(Doozer);

        await copy.RehearseAsync().FailsAsync(CopyProblemKind.UnknownKey, "gone/k/old", "ExtraStates");
        copy.ExtraStates.Add(new(GrainType: "gone", Name: "old", Storage: "named"));

        Assert.Equal(1, (await copy.FinishAsync().SucceedsAsync()).States["named"].Written);
    }

    [Fact]
    public async Task Pass_KeyThatTwoStatesFit_IsAmbiguous()
    {
        await FillRedisAsync("ann", "a/b");
        var copy = Redis.CopyTo(Doozer);
        copy.ExtraStates.Add(new("cart", "b/cart", "Default"));

        await copy.RehearseAsync().FailsAsync(CopyProblemKind.UnknownKey, "cart/a/b/cart' is ambiguous");
    }

    [Fact]
    public async Task Finish_ListFromAnotherDatabase_NamesTheMissingRecord()
    {
        await FillRedisAsync("ann");
        var copy = Redis.WithKeys(ListOf(RedisKeyOf("ann"), RedisKeyOf("elsewhere"))).CopyTo(Doozer);

        await copy.RehearseAsync().FailsAsync(CopyProblemKind.KeyMismatch, "cart/elsewhere");
        await copy.FinishAsync().FailsAsync(CopyProblemKind.KeyMismatch, "cart/elsewhere");
    }

    [Fact]
    public async Task Pass_ListThrows_ReportsTheCause()
    {
        await FillRedisAsync("ann");
        var failing = StateKeys.FromRedis(_ => throw new IOException("the scan broke"), _ => Task.FromResult(1L));

        await Redis.WithKeys(failing).CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.ProviderFailed, "the scan broke");
    }

    [Fact]
    public async Task Pass_MostReadsFail_StopsEarly()
    {
        await FillRedisAsync("ann");
        for (var number = 0; number < 1_000; number++)
        {
            await Servers.Database.StringSetAsync(RedisKeyOf($"k{number}"), "not a hash");
        }

        var report = await Redis.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.ProviderFailed, "WRONGTYPE");

        Assert.InRange(report.ProblemCount, 100, 200);
    }

    [Fact]
    public async Task WayBack_TombstoneHasExpired_DoesNotBringTheStateBack()
    {
        await FillRedisAsync("ann", "bob");
        await Redis.CopyTo(Doozer).FinishAsync().SucceedsAsync();
        await Doozer.RunAsync(shop => shop.Cart("bob").ClearAsync());
        await Servers.Doozer.Client.DeleteAsync(PathOf("bob"), Revision.Clobber);

        await Doozer.CopyTo(Redis with { KeysOf = null }, overwrite: true).FinishAsync()
            .FailsAsync(CopyProblemKind.Configuration, "Keys[\"Default\"]");
        await Doozer.CopyTo(Redis.WithKeys(ListWithout("bob")), overwrite: true).FinishAsync()
            .FailsAsync(CopyProblemKind.KeyMismatch, "target");
        await Doozer.CopyTo(Redis, overwrite: true).FinishAsync().SucceedsAsync();

        await Redis.RunAsync(async shop => Assert.Equal("", await shop.Cart("bob").GetAsync()));
    }

    [Fact]
    public async Task WayBack_NameThatAnEarlierReleaseShortened_FailsUntilTheCallerNamesIt()
    {
        var grain = GrainId.Create("cart", Shop.LongKey);
        await Doozer.RunAsync(shop => Task.WhenAll(shop.Cart("ann").SetAsync("ann"), shop.Cart(Shop.LongKey).SetAsync("long")));

        // An earlier release stored only the state's own file.
        await foreach (var file in Servers.Doozer.Client.WalkAsync($"/grain/{ServiceId}/**"))
        {
            if (!file.Text.Contains("\"Value\"", StringComparison.Ordinal))
            {
                await Servers.Doozer.Client.DeleteAsync(file.Path, Revision.Clobber);
            }
        }

        var copy = Doozer.CopyTo(Redis);
        await copy.FinishAsync().FailsAsync(CopyProblemKind.UnknownKey, "ExtraGrains");
        copy.ExtraGrains.Add(grain);
        await copy.FinishAsync().SucceedsAsync();

        await Redis.RunAsync(async shop => Assert.Equal("long", await shop.Cart(Shop.LongKey).GetAsync()));
    }

    [Fact]
    public async Task Pass_IdsFromTheCaller_MustMatchTheCount()
    {
        await FillRedisAsync("ann", "bob");

        await Redis.WithKeys(IdsOf("ann", "unused")).CopyTo(Doozer).FinishAsync()
            .FailsAsync(CopyProblemKind.KeyMismatch, "lead to 1 records", "the count is 2");
        await Redis.WithKeys(IdsOf("ann", "bob", "unused")).CopyTo(Doozer).FinishAsync().SucceedsAsync();

        static StateKeys IdsOf(params string[] carts) => StateKeys.FromGrainIds(
            _ => carts.Select(cart => GrainId.Create("cart", cart)).ToAsyncEnumerable(), _ => Task.FromResult(2L));
    }

    private static StateKeys ListOf(params string[] keys) =>
        StateKeys.FromRedis(_ => keys.ToAsyncEnumerable(), _ => Task.FromResult((long)keys.Length));

    private StateKeys ListWithout(string cart) => StateKeys.FromRedis(
        _ => Servers.ListKeys(ServiceId).Where(key => key != RedisKeyOf(cart)), _ => Servers.CountKeysAsync(ServiceId));
}
