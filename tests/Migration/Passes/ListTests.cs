using System.Text;
using static Orleans.Doozer.CopyProblemKind;

namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>Tests how a pass finds the states in a list of names or of grain IDs, and checks that list.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ListTests : PassTest
{
    private const string Ann = "shop/state/cart/ann/cart";

    [Theory]
    [InlineData(KeyFormat.Redis)]
    [InlineData(KeyFormat.Blobs)]
    [InlineData(KeyFormat.Ids)]
    public async Task Finish_EveryKindOfState_ReachesItsStorage(KeyFormat format)
    {
        Use(format);
        string[] grains =
        [
            "cart/with/slash-and-dash", "order/2A+north", $"user/{Guid.Empty:N}", "box`1[[int]]/ints", "note/1",
            "link`1[[int]]/a", "account/a", "draft/a", "pubsubrendezvous/streams/news/today",
        ];
        Array.ForEach(grains, grain => Source.Put(grain));
        Source.Put("ledger`1[[int]]/a", state: typeof(LedgerGrain<int>).FullName);
        Source.Put("pubsubrendezvous/named/news/today", storage: "named");
        var storage = Convert.ToBase64String(Encoding.UTF8.GetBytes("named"));
        Source.Put($"stream.checkpoint.configured/__orleans_storage_provider__-{storage}-queue", state: "chk", storage: "named");
        Configure = copy => copy.ExtraStates.Add(Shop.Draft);
        Identify = record => record.WithSeparator("cart", '/');

        Assert.Empty((await AssertMovesAsync()).Warnings);
    }

    [Fact]
    public async Task Finish_StreamProviderHasItsOwnSkippedStorage_LeavesItsSubscriptions()
    {
        Source.Put("pubsubrendezvous/own/news/today", storage: "own");
        Configure = copy => copy.SkippedStorages.Add("own");

        await FinishAsync().SucceedsAsync();

        Assert.Single(Target.States);
    }

    [Fact]
    public async Task Finish_ScanRepeatsAKeyAndHasThoseOfOtherServices_IgnoresThem()
    {
        Source.Keys = Names([Ann, Ann, "other/state/cart/bob/cart"], 2, 2);

        await AssertMovesAsync();
    }

    [Theory]
    [InlineData(false, 1, 3, null)]
    [InlineData(false, 3, 1, null)]
    [InlineData(false, 2, 3, null)]
    [InlineData(false, 1, 2, null)]
    [InlineData(false, 3, 4, 4)]
    [InlineData(false, 0, 1, 1)]
    [InlineData(true, 1, 3, 3)]
    [InlineData(true, 2, 3, 3)]
    [InlineData(true, 3, 2, 3)]
    public async Task Pass_ListOfTwoAndTheCountsAroundIt_MayDifferOnlyWhileSilosRun(
        bool isLast, int before, int after, int? reported)
    {
        Source.Put("cart/bob");
        Source.Keys = Names([Ann, "shop/state/cart/bob/cart"], before, after);

        var pass = isLast ? FinishAsync() : RehearseAsync();

        await (reported is null ? pass.SucceedsAsync() : pass.FailsAsync(KeyMismatch, $"count is {reported}"));
    }

    [Fact]
    public Task Rehearsal_CountOfTheTargetChanges_Fails()
    {
        Target.Keys = Names([], 0, 1, 2);

        return RehearseAsync().FailsAsync(KeyMismatch, "target");
    }

    [Theory]
    [InlineData(false, 0, 2, null)]
    [InlineData(true, 0, 2, "Add the missing IDs")]
    [InlineData(true, 0, 0, "Count all records")]
    public async Task Pass_IdsDoNotMatchTheCount_NamesTheRemedy(bool isLast, int before, int after, string? remedy)
    {
        Source.Keys = Ids(["cart/ann", "cart/unused"], before, after);

        var pass = isLast ? FinishAsync() : RehearseAsync();

        await (remedy is null ? pass.SucceedsAsync() : pass.FailsAsync(KeyMismatch, remedy));
    }

    [Theory]
    [InlineData(false, 1, KeyMismatch)]
    [InlineData(false, 3, null)]
    [InlineData(true, 1, VerificationFailed)]
    [InlineData(true, 3, KeyMismatch)]
    public async Task Finish_TargetDoesNotCountTheStateAndTheMarker_FailsUnlessTheSurplusMayBeCleared(
        bool listsIds, int count, CopyProblemKind? problem)
    {
        Target.Keys = listsIds ? Ids([], 0, count) : Names([], 0, 0, count);

        await (problem is { } kind ? FinishAsync().FailsAsync(kind, "target") : FinishAsync().SucceedsAsync());
    }

    [Fact]
    public async Task Pass_ListNamesARecordThatTheProviderLacks_FailsInTheRehearsalToo()
    {
        Source.Keys = Names([Ann, "shop/state/cart/elsewhere/cart"], 2);

        await RehearseAsync().FailsAsync(KeyMismatch, "cart/elsewhere");
        await FinishAsync().FailsAsync(KeyMismatch, "cart/elsewhere");
    }

    [Fact]
    public async Task Finish_ListOmitsAGrain_CopiesItAsAnExtraGrain()
    {
        Source.Put("cart/bob");
        Source.Keys = Ids(["cart/ann"], 2);
        Configure = copy => copy.ExtraGrains.Add(GrainId.Parse("cart/bob"));

        await AssertMovesAsync();
    }

    [Theory]
    [InlineData(KeyFormat.Redis, "gone/a/b", "gone/old")]
    [InlineData(KeyFormat.Blobs, "gone/a-b/c", "gone/old")]
    [InlineData(KeyFormat.Table, "gone/a", "gone/old")]
    [InlineData(KeyFormat.Sql, "gone/a", "?/old")]
    [InlineData(KeyFormat.Redis, "doozer-copy/marker", "doozer-copy/old")]
    [InlineData(KeyFormat.Redis, "box`1[[Removed.Class]]/a", "box`1/old")]
    public async Task Finish_RecordOfNoDeclaredState_FailsUntilItsKindIsLeftBehind(KeyFormat format, string grain, string kind)
    {
        Use(format);
        Source.Put(grain, state: "old");

        await FinishAsync().FailsAsync(UnknownKey, $"LeftBehind.Add(\"{kind}\")", "1 record (");
        Configure = copy => copy.LeftBehind.Add(kind);
        var report = await FinishAsync().SucceedsAsync();

        Assert.Contains($"'{kind}'", $"{report}", StringComparison.Ordinal);
        Assert.Single(Target.States);
    }

    [Fact]
    public Task Finish_IdOfNoDeclaredClass_Fails()
    {
        Source.Keys = Ids(["cart/ann", "gone/a"], 1);

        return FinishAsync().FailsAsync(UnknownKey, "'gone/?'");
    }

    [Theory]
    [InlineData("cart-cart/ann.txt")]
    [InlineData("cart-ann.json")]
    [InlineData("cart-/ann.json")]
    public Task Finish_BlobNameIsNotThatOfAState_Fails(string name)
    {
        Source.Keys = StateKeys.FromAzureBlobs(_ => AsyncEnumerable.Repeat(name, 1), _ => Task.FromResult(1L));

        return FinishAsync().FailsAsync(UnknownKey, name, "'?/?'");
    }

    [Fact]
    public async Task Finish_ManyUndeclaredRecords_ReportsEachKindOnceWithItsFirstExamples()
    {
        Use(KeyFormat.Table);
        Array.ForEach([.. "fedcba"], key => Source.Put($"many/{key}"));
        Array.ForEach([.. "edcba"], key => Source.Put($"five/{key}"));

        var report = await FinishAsync().FailsAsync(UnknownKey, "5 records ('a', 'b', 'c', 'd', 'e')");

        var second = Assert.Single(report.Problems.Skip(1));
        Assert.Contains("6 records ('a', 'b', 'c', 'd', 'e', ...)", second.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Finish_UndeclaredRecordIsCleared_IgnoresIt()
    {
        Source.Clear("gone/a");

        await AssertMovesAsync();
    }

    [Fact]
    public Task Finish_UndeclaredRecordCannotBeRead_NamesIt()
    {
        Source.Put("gone/a");
        Source.BeforeCall = On("read gone/a", () => throw new IOException());

        return FinishAsync().FailsAsync(ProviderFailed, "gone/a");
    }

    [Fact]
    public Task Finish_UndeclaredNameHasNoRecord_Fails()
    {
        Source.Keys = Names([Ann, "shop/state/gone/a/old"], 2);

        return FinishAsync().FailsAsync(UnknownKey, "gone/old");
    }

    [Theory]
    [InlineData("cart/a/b", "b/cart")]
    [InlineData("gone/a", null)]
    public async Task Finish_ARecordIsNotIdentified_RemovesNoStateOfItsStorages(string grain, string? secondState)
    {
        Source.Storages["named"] = new();
        Source.Put("cart/bob");
        Source.Storages["named"]!.Put("order/1");
        await RehearseAsync().SucceedsAsync();
        Source.Delete("cart/ann");
        Source.Delete("cart/bob");
        Source.Storages["named"]!.Delete("order/1");
        Source.Put(grain);
        Configure = copy => copy.ExtraStates.Add(new("cart", secondState ?? "cart", "Default"));

        await FinishAsync().FailsAsync(UnknownKey, grain);

        Assert.Equal(("cart/bob", null), (Target["cart/bob"], Target["order/1"]));
    }

    [Fact]
    public async Task Finish_StoragesShareADatabaseButNotTheirList_CopiesEachStateOnce()
    {
        Source.Put("order/1");
        var source = Source.CreateSide();
        source.Keys["named"] = Source.CreateKeys();

        await CreateCopy(source).FinishAsync().SucceedsAsync();

        Assert.Equal(Source.States, Target.States);
    }

    [Fact]
    public Task Finish_StateIsInTheDatabaseOfAnotherStorage_Fails()
    {
        Source.Put("order/1");
        Source.Storages["named"] = new();

        return FinishAsync().FailsAsync(UnknownKey, "order/1");
    }

    [Fact]
    public async Task Finish_StoragesShareAListButNotTheirDatabase_Fails()
    {
        Source.Storages["named"] = new();
        Source.Keys = Source.CreateKeys();

        await FinishAsync().FailsAsync(CopyProblemKind.Configuration, "'Default'", "'named'");
    }

    [Theory]
    [InlineData(KeyFormat.Sql, "cart/007", "cart/7")]
    [InlineData(KeyFormat.Sql, "cart/7", "cart/07")]
    [InlineData(KeyFormat.Sql, "voucher/7", "wallet/7")]
    [InlineData(KeyFormat.Table, "cart/a/b", "cart/a_b")]
    [InlineData(KeyFormat.Table, "cart/a_b", "cart/a/b")]
    public async Task Finish_ListMayHaveGuessedAnId_FailsUntilTheRowsAreListed(KeyFormat format, string real, string listed)
    {
        Use(format);
        Source.Put(real);
        Source.Keys = Ids(["cart/ann", listed], 2);

        await FinishAsync().FailsAsync(AmbiguousKey, listed, "ExtraGrains");
        Source.Keys = Source.CreateKeys();
        Configure = copy => copy.ExtraGrains.Add(GrainId.Parse(real));

        await AssertMovesAsync();
    }

    [Fact]
    public async Task Finish_ListHasTheRealIdOfAnAmbiguousRow_FailsUntilItIsConfirmed()
    {
        Use(KeyFormat.Sql);
        Source.Put("cart/007");
        Source.Keys = Ids(["cart/ann", "cart/007"], 2);

        await FinishAsync().FailsAsync(AmbiguousKey, "cart/007");
        Configure = copy => copy.ExtraGrains.Add(GrainId.Parse("cart/007"));

        await AssertMovesAsync();
    }

    [Theory]
    [InlineData("same", false, false)]
    [InlineData("other", true, false)]
    [InlineData("same", true, true)]
    public async Task Finish_TwoSpellingsHaveRecords_FailsOnlyIfVersionAndValueAreEqual(
        string value, bool hasSameVersion, bool fails)
    {
        Use(KeyFormat.Ids);
        Source.Put("cart/a_b", "same");
        Source.Put("cart/a/b", value);
        if (!hasSameVersion)
        {
            Source.Put("cart/a/b", value);
        }

        await AssertFailsIfAsync(fails, AmbiguousKey);
    }

    [Fact]
    public async Task Finish_KeyFunctionRejectsAnInventedId_OnlyWarns()
    {
        Use(KeyFormat.Ids);
        Source.Put("cart/a_b");
        Source.BeforeCall = On("read cart/a/b", () => throw new FormatException("no slashes"));

        AssertWarns(await AssertMovesAsync(), "no slashes");
    }

    private static StateKeys Names(string[] names, params long[] counts) =>
        StateKeys.FromRedis(_ => names.ToAsyncEnumerable(), Counting(counts));

    private static StateKeys Ids(string[] grains, params long[] counts) =>
        StateKeys.FromGrainIds(_ => grains.Select(GrainId.Parse).ToAsyncEnumerable(), Counting(counts));

    /// <summary>Returns the counts in turn, and then repeats the last one.</summary>
    private static Func<CancellationToken, Task<long>> Counting(long[] counts)
    {
        var calls = 0;
        return _ => Task.FromResult(counts[Math.Min(calls++, counts.Length - 1)]);
    }
}
