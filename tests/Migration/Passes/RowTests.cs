using Orleans.Transactions;
using static Orleans.Doozer.CopyProblemKind;

namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>Tests the rows of SQL and Azure Table, which do not have the whole grain ID. A pass must never guess one.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class RowTests : PassTest
{
    private const string Guid1 = "6f1c2a3b0d4e4f5a8b6c7d8e9fa0b1c2";
    private const string LowGuid = "00000000000000000100000000000000";
    private const string Stream = "pubsubrendezvous/events/chat_room/a_b";

    [Theory]
    [InlineData(KeyFormat.Sql, $"cart/a_b/c order/2A order/0 order/0+north user/{Guid1}")]
    [InlineData(KeyFormat.Sql, $"user/{Guid1}+south gift/{Guid1} user/{LowGuid}")]
    [InlineData(KeyFormat.Sql, $"order/1 user/{LowGuid}+a order/100000000000000 account/xy note/xy {Stream}")]
    [InlineData(
        KeyFormat.Table, $"cart/007 wallet/7 voucher/7 user/{Guid1} box`1[[int]]/ints pubsubrendezvous/events/news/today")]
    public async Task Finish_RowsFitOneIdEach_NeedsNoAnswer(KeyFormat format, string grains)
    {
        Use(format);
        foreach (var grain in grains.Split(' '))
        {
            Source.Put(grain, grain == "note/xy" ? Typed<Text>() : null);
        }

        await AssertMovesAsync();
    }

    [Theory]
    [InlineData(KeyFormat.Sql, "cart/42", "AsNumber(\"cart\")")]
    [InlineData(KeyFormat.Sql, "cart/cafe1", "AsLowercase(\"cart\")")]
    [InlineData(KeyFormat.Sql, $"cart/{Guid1}", "AsLowercase(\"cart\")")]
    [InlineData(KeyFormat.Sql, "wallet/7", "OfType(\"coupon\")")]
    [InlineData(KeyFormat.Sql, "box`1[[int]]/ints", "OfType(\"box`1[[int]]\")")]
    [InlineData(KeyFormat.Sql, "note/7", "OfType(\"link`1[[int]]\")")]
    [InlineData(KeyFormat.Table, "cart/a#b", "WithSeparator(\"cart\", '_')")]
    [InlineData(KeyFormat.Table, Stream, "AsStream(")]
    public async Task Finish_RowFitsSeveralIds_SuggestsAnAnswerAndAcceptsTheRealId(
        KeyFormat format, string grain, string suggestion)
    {
        Use(format);
        Source.Put(grain);

        await FinishAsync().FailsAsync(AmbiguousKey, suggestion);
        Assert.Single(Target.States);
        Configure = copy => copy.ExtraGrains.Add(GrainId.Parse(grain));

        await AssertMovesAsync();
    }

    [Theory]
    [InlineData(KeyFormat.Sql, "cart/42", "number", true)]
    [InlineData(KeyFormat.Sql, "cart/42+Ext", "number", true)]
    [InlineData(KeyFormat.Sql, "cart/007", "padded", true)]
    [InlineData(KeyFormat.Sql, "cart/4a", "number", false)]
    [InlineData(KeyFormat.Sql, "cart/4a+Ext", "lowercase", true)]
    [InlineData(KeyFormat.Sql, $"cart/{Guid1}", "lowercase", true)]
    [InlineData(KeyFormat.Sql, "cart/0Cafe", "one of", true)]
    [InlineData(KeyFormat.Sql, "cart/beef", "one of", false)]
    [InlineData(KeyFormat.Sql, "cart/42", "type", false)]
    [InlineData(KeyFormat.Sql, "cart/42", "slash", false)]
    [InlineData(KeyFormat.Sql, "wallet/7", "type", true)]
    [InlineData(KeyFormat.Sql, "wallet/7", "number", false)]
    [InlineData(KeyFormat.Sql, "box`1[[int]]/ints", "type", true)]
    [InlineData(KeyFormat.Table, "cart/a/b/c", "slash", true)]
    [InlineData(KeyFormat.Table, "cart/1+a_b", "number", false)]
    [InlineData(KeyFormat.Table, Stream, "stream", true)]
    [InlineData(KeyFormat.Table, "pubsubrendezvous/a/b/c_d", "stream", false)]
    [InlineData(KeyFormat.Table, "pubsubrendezvous/events/chat_room/", "stream", false)]
    public async Task Identify_CommonAnswer_GivesTheRealIdOrDoesNotApply(
        KeyFormat format, string grain, string answer, bool applies)
    {
        Use(format);
        Source.Put(grain);
        var type = grain.Split('/')[0];
        Identify = record => answer switch
        {
            "number" => record.AsNumber(type),
            "padded" => record.AsNumber(type, digits: 3),
            "lowercase" => record.AsLowercase(type),
            "one of" => record.AsOneOf(type, "0Cafe", "0Cafe", "beef", "BEEF"),
            "type" => record.OfType(type),
            "slash" => record.WithSeparator(type, '/'),
            _ => record.AsStream("events", "news") ?? record.AsStream("events", "chat_room"),
        };

        await (applies ? AssertMovesAsync() : FinishAsync().FailsAsync(AmbiguousKey));
    }

    [Fact]
    public Task Identify_TwoClassesFitANumber_DoesNotLetASpellingChooseTheType()
    {
        Use(KeyFormat.Sql);
        Source.Put("cart/7");
        Configure = copy => copy.ExtraStates.Add(new("basket", "cart", "Default"));
        Identify = record => record.AsNumber("basket");

        return FinishAsync().FailsAsync(AmbiguousKey, "'basket' or 'cart'", "ExtraGrains");
    }

    [Fact]
    public async Task Finish_OrleansVersionStoreOfThisCluster_IsCopied()
    {
        Use(KeyFormat.Sql);
        Source.Put("versionstore/blue");
        Configure = copy => copy.ExtraGrains.Add(GrainId.Parse("versionstore/blue"));

        await AssertMovesAsync();
    }

    [Fact]
    public async Task Identify_IsAsked_ReceivesTheStateAndOneCandidateOfEachType()
    {
        Use(KeyFormat.Sql);
        Source.Put("wallet/7", "money");
        AmbiguousRecord? asked = null;
        Identify = record => (asked = record).OfType("wallet");

        await AssertMovesAsync();

        Assert.Equal(("credit", "money"), (asked!.StateName, new BinaryData(asked.Bytes).ToString()));
        Assert.Equal(["coupon/7", "voucher/7", "wallet/7"], asked.Candidates.Select(grain => $"{grain}"));
        Assert.Throws<ArgumentException>(() => asked.OfType(""));
    }

    [Theory]
    [InlineData("wallet/7", "wallet/8")]
    [InlineData("wallet/7", "wallet/07")]
    [InlineData("wallet/7", "gift/7")]
    [InlineData("wallet/7", "/7")]
    [InlineData("box`1[[int]]/ints", "box`1/ints")]
    public Task Identify_AnswerDoesNotReadTheRow_IsRejected(string grain, string answer)
    {
        Use(KeyFormat.Sql);
        Source.Put(grain);
        Identify = _ => GrainId.Parse(answer);

        return FinishAsync().FailsAsync(AmbiguousKey, answer);
    }

    [Fact]
    public Task Identify_AnswerNamesAClassWithAnotherStateType_IsRejected()
    {
        Use(KeyFormat.Sql);
        Source.Put("link`1[[int]]/7", Typed<Link<int>>());
        Identify = _ => GrainId.Parse("note/7");

        return FinishAsync().FailsAsync(AmbiguousKey, "note/7");
    }

    [Fact]
    public async Task Identify_AnswerIsCorrectedAfterARehearsal_RemovesTheWrongState()
    {
        Use(KeyFormat.Sql);
        Source.Put("cart/007");
        Identify = record => record.AsNumber("cart");
        await RehearseAsync().SucceedsAsync();

        Identify = record => record.AsNumber("cart", digits: 3);

        Assert.Equal(new CopyCounts(Written: 1, Unchanged: 1, Removed: 1), (await AssertMovesAsync()).States["Default"]);
    }

    [Fact]
    public async Task Finish_StoredClassOrStateNameShowsTheGrainType_NeedsNoAnswer()
    {
        Use(KeyFormat.Sql);
        Source.Put("link`1[[int]]/ints", Typed<Link<int>>());
        Source.Put("link`1[[string]]/texts", Typed<Link<string>>().Replace("{", "{\"$id\":\"1\",", StringComparison.Ordinal));
        Source.Put("note/note", Typed<Text>());
        Source.Put("account/xy", Typed<TransactionalStateRecord<Text>>());
        Source.Put("ledger`1[[int]]/xy", state: typeof(LedgerGrain<int>).FullName);
        Source.Put("pair`2[[int],[string]]/xy", Typed<Dictionary<string, int>>());
        Source.Put("payment/xy", Typed<Text>());
        Source.Put("cart/json", """{"$type":"discriminator"}""");

        await AssertMovesAsync();
    }

    [Theory]
    [InlineData("Removed.Basket, Shop", "Removed.Basket/cart")]
    [InlineData("Removed.Basket`1[[System.Int32, Shop]], Shop, Version=wrong", "Removed.Basket`1/cart")]
    [InlineData("System.Uri, System.Private.Uri", "System.Uri/cart")]
    public Task Finish_StoredClassFitsNoState_NamesItAsTheKind(string storedClass, string kind)
    {
        Use(KeyFormat.Sql);
        Source.Put("basket/bob", $$"""{"$type":"{{storedClass}}"}""", state: "cart");

        return FinishAsync().FailsAsync(UnknownKey, $"'{kind}'");
    }

    [Theory]
    [InlineData("box`1[[int]]/xy", typeof(Text), AmbiguousKey)]
    [InlineData("holder`1[[int]]/xy", typeof(int), AmbiguousKey)]
    [InlineData("bag`1[[int]]/xy", typeof(List<int>), AmbiguousKey)]
    [InlineData("bag`1[[int]]/xy", typeof(Text), UnknownKey)]
    [InlineData("account/xy", typeof(Text), UnknownKey)]
    public Task Finish_StoredClassShowsNoGenericArgument_AsksIfItFitsTheState(string grain, Type stored, CopyProblemKind problem)
    {
        Use(KeyFormat.Sql);
        Source.Put(grain, Typed(stored));

        return FinishAsync().FailsAsync(problem, "'xy'");
    }

    [Fact]
    public async Task Finish_TableHasAnEventLogOfAGenericClass_NeedsNoAnswer()
    {
        Use(KeyFormat.Table);
        Source.Put("ledger`1[[int]]/xy", state: typeof(LedgerGrain<int>).FullName);

        await AssertMovesAsync();
    }

    [Theory]
    [InlineData("user/7")]
    [InlineData($"order/{Guid1}")]
    [InlineData("order/text")]
    [InlineData("order/07")]
    [InlineData("user/6F1C2A3B0D4E4F5A8B6C7D8E9FA0B1C2")]
    public Task Finish_ClassCannotHaveTheRowsKey_ReportsTheRowAsUndeclared(string grain)
    {
        Use(KeyFormat.Table);
        Source.Put(grain);

        return FinishAsync().FailsAsync(UnknownKey, grain.Split('/')[1]);
    }

    [Fact]
    public async Task Finish_TableHasAGrainTypeWithAnUnderscore_FindsIt()
    {
        Use(KeyFormat.Table);
        Source.Put("gift_card/xy");
        Configure = copy => copy.ExtraStates.Add(new("gift_card", "gift_card", "Default"));

        await AssertMovesAsync();
    }

    [Fact]
    public async Task Finish_TableHasRowsOfOtherServices_IgnoresThem()
    {
        Use(KeyFormat.Table);
        (string, string)[] rows = [("shop_cart_ann", "cart"), ("mall_cart_bob", "cart"), ("shop_other", "cart")];
        Source.Keys = StateKeys.FromAzureTable(_ => rows.ToAsyncEnumerable());

        await AssertMovesAsync();
    }

    [Fact]
    public async Task Pass_ProviderDoesNotFindAListedRow_WarnsAndThenFails()
    {
        Use(KeyFormat.Sql);
        StartSourceSilo();
        SqlStateRow[] rows = [new("cart", 0, 0, "ann"), new("cart", 0, 0, "elsewhere")];
        Source.Keys = StateKeys.FromSqlRows(_ => rows.ToAsyncEnumerable());

        AssertWarns(await RehearseAsync().SucceedsAsync(), "'elsewhere'");
        Source.Membership.Rows.RemoveAt(1);
        await FinishAsync().FailsAsync(KeyMismatch, "'elsewhere'");
    }

    [Fact]
    public async Task Rehearsal_OverAThousandWarnings_ListsAThousand()
    {
        Use(KeyFormat.Sql);
        var rows = Enumerable.Range(0, 1_001).Select(number => new SqlStateRow($"gone{number}", 1, 1, null));
        Source.Keys = StateKeys.FromSqlRows(_ => rows.Append(new("cart", 0, 0, "ann")).ToAsyncEnumerable());

        Assert.Equal(1_000, (await RehearseAsync().SucceedsAsync()).Warnings.Count);
    }

    [Fact]
    public async Task Finish_TwoRowsDifferOnlyInTheirHash_CopiesBoth()
    {
        Use(KeyFormat.Sql);
        Source.Put("cart/0+bob");
        Source.Put("cart/bob");
        Identify = record => record.AsNumber("cart");

        await AssertMovesAsync();
    }

    [Fact]
    public Task Finish_RowCannotBeRead_NamesIt()
    {
        Use(KeyFormat.Sql);
        Source.Put("cart/bob");
        Source.BeforeCall = On("read ?/bob", () => throw new IOException());

        return FinishAsync().FailsAsync(ProviderFailed, "'bob'");
    }

    [Fact]
    public async Task Finish_RowMayBelongToASkippedStorage_AsksAndLeavesItThere()
    {
        Use(KeyFormat.Sql);
        Source.Put("coupon/7");
        Source.Put("order/1");
        Configure = copy => copy.SkippedStorages.Add("named");
        await FinishAsync().FailsAsync(AmbiguousKey, "'coupon'");

        Identify = record => record.OfType("coupon");
        await FinishAsync().SucceedsAsync();

        Assert.Single(Target.States);
    }

    [Fact]
    public async Task WayBack_TargetHasAmbiguousRows_UpdatesOrRemovesThemWithoutAnAnswer()
    {
        Use(KeyFormat.Redis, KeyFormat.Sql);
        Source.Put("cart/007", "newer");
        Array.ForEach(["cart/007", "cart/cafe", "wallet/7", "box`1[[int]]/ints"], grain => Target.Put(grain));
        Target.Put("ledger`1[[int]]/xy", state: typeof(LedgerGrain<int>).FullName);
        Target.Membership.Add(SiloStatus.Dead);
        Overwrite = true;

        await AssertMovesAsync();
    }

    [Fact]
    public async Task WayBack_TargetsRowMayBelongToASkippedStorage_KeepsItAndAsks()
    {
        Use(KeyFormat.Redis, KeyFormat.Sql);
        Target.Put("coupon/7");
        Target.Membership.Add(SiloStatus.Dead);
        Overwrite = true;
        Configure = copy => copy.SkippedStorages.Add("named");

        await FinishAsync().FailsAsync(AmbiguousKey, "target");

        Assert.NotNull(Target["coupon/7"]);
    }

    [Theory]
    [InlineData(KeyFormat.Sql, "cart/cafe", "cart/CAFE")]
    [InlineData(KeyFormat.Table, "cart/a/b", "cart/a#b")]
    public async Task WayBack_EqualStatesShareARow_Fails(KeyFormat format, string first, string second)
    {
        Use(KeyFormat.Redis, format);
        Source.Put(first, "same");
        Source.Put(second, "same");

        await FinishAsync().FailsAsync(VerificationFailed, first, second);
    }

    [Fact]
    public async Task WayBack_ListSpellsALiveRowDifferently_KeepsTheRow()
    {
        Use(KeyFormat.Redis, KeyFormat.Sql);
        Source.Put("cart/beef");
        await RehearseAsync().SucceedsAsync();
        Target.Keys = StateKeys.FromGrainIds(
            _ => AsyncEnumerable.Repeat(GrainId.Parse("cart/BEEF"), 1), _ => Task.FromResult(3L));

        await AssertMovesAsync();
    }

    [Fact]
    public async Task WayBack_ObsoleteRowMayBeTheLiveRowOfAnotherList_KeepsItAndFails()
    {
        Use(KeyFormat.Redis, KeyFormat.Sql);
        Source.Put("coupon/7");
        await RehearseAsync().SucceedsAsync();
        var target = Target.CreateSide();
        target.Keys["named"] = Target.CreateKeys();

        await CreateCopy(target: target).FinishAsync().FailsAsync(VerificationFailed, "coupon/7");

        Assert.Equal(Source.States, Target.States);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Finish_TwoListsHaveARowWithTheSameKey_FailsIfItIsOneRow(bool isOneTable)
    {
        Use(KeyFormat.Sql);
        Source.Put("wallet/7");
        var other = isOneTable ? Source : new(KeyFormat.Sql);
        other.Put("coupon/7");
        Source.Storages["named"] = other;
        var source = Source.CreateSide();
        source.Keys["named"] = other.CreateKeys();
        Identify = record => record.OfType("wallet");

        var pass = CreateCopy(source).FinishAsync();

        await (isOneTable ? pass.FailsAsync(AmbiguousKey, "wallet/7", "coupon/7") : pass.SucceedsAsync());
    }

    /// <summary>Returns the start of a state as Orleans' JSON serializer writes it.</summary>
    private static string Typed(Type type) => $$"""{"$type":"{{type.AssemblyQualifiedName}}"}""";

    private static string Typed<T>() => Typed(typeof(T));
}
