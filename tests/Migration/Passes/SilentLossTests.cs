using System.Reflection;
using Orleans.GrainDirectory;
using Orleans.Runtime.Hosting;
using static Orleans.Doozer.CopyProblemKind;

namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>Tests that a pass reports what it cannot carry, and that the rehearsal reports it first.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class SilentLossTests : PassTest
{
    private const string Bob = @"cart/CORP\bob";
    private static readonly SqlStateRow Ann = new("cart", 0, 0, "ann");

    [Theory]
    [InlineData(Bob, "'CORP/bob'", "WithSeparator(\"cart\", '\\\\')")]
    [InlineData(@"pubsubrendezvous/events/news/a\b", "'events/news/a/b'", "ExtraGrains")]
    public async Task Finish_BlobsKeyMayHaveABackslash_FailsUntilTheGrainIsKnown(string grain, string example, string remedy)
    {
        Use(KeyFormat.Blobs);
        Source.Put(grain);
        Source.Put("pubsubrendezvous/events/news/today");

        await FinishAsync().FailsAsync(AmbiguousKey, "1 record", example, remedy);
        Configure = copy => copy.ExtraGrains.Add(GrainId.Parse(grain));

        Assert.Empty((await AssertMovesAsync()).Warnings);
    }

    [Theory]
    [InlineData(Bob, '\\')]
    [InlineData("cart/eu/bob", '/')]
    public async Task Identify_BlobsSeparatorIsAnsweredAfterARehearsal_LeavesOnlyTheRealGrain(string grain, char separator)
    {
        Use(KeyFormat.Blobs);
        Source.Put(grain);
        await RehearseAsync().FailsAsync(AmbiguousKey);

        Identify = record => record.WithSeparator("cart", separator);

        Assert.Empty((await AssertMovesAsync()).Warnings);
    }

    [Fact]
    public async Task Finish_BlobWithASlashIsCleared_NeedsNoAnswer()
    {
        Use(KeyFormat.Blobs);
        Source.Clear("cart/eu/bob");

        await AssertMovesAsync();
    }

    [Theory]
    [InlineData("cart/eu/bob", "cart/eu_bob")]
    [InlineData("cart/eu/bob", "note/eu/bob")]
    [InlineData("pubsubrendezvous/a/b/c/d", @"pubsubrendezvous/a\b\c\d")]
    public async Task Identify_AnswerDoesNotFitTheBlob_Fails(string grain, string answer)
    {
        Use(KeyFormat.Blobs);
        Source.Put(grain);
        Identify = _ => GrainId.Parse(answer);

        await FinishAsync().FailsAsync(AmbiguousKey, "backslash");
    }

    [Theory]
    [InlineData("cart/eu/../bob")]
    [InlineData("cart/./bob")]
    [InlineData("cart/eu/./bob")]
    public async Task Finish_KnownKeyHasADotSegment_CopiesOnlyTheRealGrain(string grain)
    {
        Use(KeyFormat.Blobs);
        Source.Put(grain);
        await RehearseAsync();

        Configure = copy => copy.ExtraGrains.Add(GrainId.Parse(grain));

        Assert.Empty((await AssertMovesAsync()).Warnings);
    }

    [Theory]
    [InlineData(Bob)]
    [InlineData("cart/eu/../bob")]
    public async Task WayBack_BlobsNameDoesNotShowTheKey_UpdatesItsBlob(string grain)
    {
        Use(KeyFormat.Redis, KeyFormat.Blobs);
        Source.Put(grain, "newer");
        Target.Put(grain);
        Target.Membership.Add(SiloStatus.Dead);
        Overwrite = true;

        Assert.Empty((await AssertMovesAsync()).Warnings);
    }

    [Fact]
    public async Task Finish_RowsHaveNoBinaryPayload_CopiesThoseThatTheProviderReadsAndWarnsOfUnfoundOnes()
    {
        Use(KeyFormat.Sql);
        Source.Put("cart/json");
        Source.Clear("cart/cleared");
        string[] keys = ["json", "cleared", "unreadable"];
        Source.Keys = ListRows([Ann, .. keys.Select(key => Ann with { Extension = key, IsPayloadNull = true })]);

        AssertWarns(await AssertMovesAsync(), "1 record ('unreadable')", "HashPicker");
    }

    [Theory]
    [InlineData("cart/bob", "cart/0+bob")]
    [InlineData("cart/0+bob", "cart/bob")]
    public async Task Finish_ClearedRowDiffersFromALiveOneOnlyInItsHash_CopiesTheLiveOne(string cleared, string live)
    {
        Use(KeyFormat.Sql);
        Source.Clear(cleared);
        Source.Put(live);
        Identify = record => record.AsNumber("cart");

        await AssertMovesAsync();
    }

    [Fact]
    public async Task Rehearsal_ProviderDoesNotFindARow_FailsUntilItIsLeftBehind()
    {
        Use(KeyFormat.Sql);
        Source.Keys = ListRows([Ann, Ann with { Extension = "obsolete" }]);

        await RehearseAsync().FailsAsync(KeyMismatch, "'obsolete'", "running silo", "LeftBehind.Add(\"(unreadable)/cart\")");
        await FinishAsync().FailsAsync(KeyMismatch, "'obsolete'");
        Configure = copy => copy.LeftBehind.Add("(unreadable)/cart");

        await AssertMovesAsync();
    }

    [Fact]
    public async Task Rehearsal_UnfoundRowsAreLeftBehind_ListsTheTableOnce()
    {
        var listings = 0;
        SqlStateRow[] rows = [Ann, Ann with { Extension = "obsolete" }];
        Use(KeyFormat.Sql);
        Source.Keys = StateKeys.FromSqlRows(_ =>
        {
            listings++;
            return rows.ToAsyncEnumerable();
        });
        Configure = copy => copy.LeftBehind.Add("(unreadable)/cart");

        await RehearseAsync();

        Assert.Equal(1, listings);
    }

    [Theory]
    [InlineData(KeyFormat.Sql, "Identifying", false)]
    [InlineData(KeyFormat.Sql, "Identifying", true)]
    [InlineData(KeyFormat.Redis, "Copying states", false)]
    [InlineData(KeyFormat.Redis, "Copying states", true)]
    public async Task Rehearsal_SiloDeletesAListedRecord_SucceedsEvenIfItIsWrittenAgain(KeyFormat format, string step, bool isWrittenAgain)
    {
        Use(format);
        Source.Put("cart/bob");
        When(step, () => Source.Delete("cart/bob"));
        var lists = 0;
        Source.Keys = format == KeyFormat.Sql
            ? StateKeys.FromSqlRows(_ => List().Select(key => Ann with { Extension = key }))
            : StateKeys.FromRedis(_ => List().Select(key => $"shop/state/cart/{key}/cart"), _ => Task.FromResult(2L));

        await RehearseAsync().SucceedsAsync();

        Assert.Equal(2, lists);

        IAsyncEnumerable<string> List()
        {
            lists++;
            if (lists == 2 && isWrittenAgain)
            {
                Source.Put("cart/bob");
            }

            return Source.Records.Select(record => $"{record.Grain.Key}").ToAsyncEnumerable();
        }
    }

    [Theory]
    [InlineData(KeyFormat.Sql)]
    [InlineData(KeyFormat.Redis)]
    public async Task Rehearsal_SiloDeletesARecordAfterSeveralListings_OnlyWarns(KeyFormat format)
    {
        Use(format);
        var lists = 0;
        Source.Keys = format == KeyFormat.Sql
            ? StateKeys.FromSqlRows(_ => List().Select(key => Ann with { Extension = key }))
            : StateKeys.FromRedis(_ => List().Select(key => $"shop/state/cart/{key}/cart"), _ => Task.FromResult(2L));

        var report = await RehearseAsync().SucceedsAsync();

        Assert.Contains(report.Warnings, warning => warning.Contains("bob", StringComparison.Ordinal));

        IAsyncEnumerable<string> List()
        {
            lists++;
            string[] keys = lists <= 8 ? ["ann", "bob"] : ["ann"];
            return keys.ToAsyncEnumerable();
        }
    }

    [Fact]
    public async Task Rehearsal_StatesContainTheirKeys_SuggestsThatPropertyAndNoSpelling()
    {
        Use(KeyFormat.Sql);
        foreach (var key in new[] { "007", "cafe", "A1B2" })
        {
            Source.Put($"cart/{key}", $$"""{"Visits":"7","Link":{"Url":"","Code":"{{key}}"},"Tags":["{{key}}"]}""");
        }

        var report = await RehearseAsync().FailsAsync(AmbiguousKey, "record.FromState(\"cart\", \"Link\", \"Code\")", "3 records");
        Assert.DoesNotContain("AsLowercase", Assert.Single(report.Problems).Message, StringComparison.Ordinal);
        Identify = record => record.FromState("cart", "Code") ?? record.FromState("cart", "Link", "Code");

        await AssertMovesAsync();
    }

    [Fact]
    public async Task Rehearsal_KeysHaveDigitsOrLetters_SuggestsOnlyAnswersThatFitAll()
    {
        Use(KeyFormat.Sql);
        Source.Put("cart/0042", "not JSON");
        Source.Put("cart/0A1B", """{"Code":"other"}""");

        var report = await RehearseAsync().FailsAsync(AmbiguousKey, "AsUppercase(\"cart\")", "AsLowercase(\"cart\")");
        Assert.DoesNotMatch("AsNumber|FromState", Assert.Single(report.Problems).Message);
        Identify = record => record.FromState("cart", "Code") ?? record.AsUppercase("cart", digits: 4);

        await AssertMovesAsync();
    }

    [Fact]
    public async Task Finish_TableHasASiloOfAnotherProgram_Warns()
    {
        Source.Membership.Add(SiloStatus.Dead).RoleName = Assembly.GetEntryAssembly()!.GetName().Name;
        Assert.Empty((await AssertMovesAsync()).Warnings);
        Overwrite = true;

        Source.Membership.Add(SiloStatus.Dead).RoleName = "Billing";

        AssertWarns(await AssertMovesAsync(), "'Billing'");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Finish_ASideHasAnExternalGrainDirectory_Warns(bool isSource)
    {
#pragma warning disable ORLEANSEXP003 // This directory lives in the silos, so it needs no warning.
        Source.Configure = silo => silo.AddDistributedGrainDirectory();
#pragma warning restore ORLEANSEXP003
        Assert.Empty((await AssertMovesAsync()).Warnings);
        Overwrite = true;

        (isSource ? Source : Target).Configure +=
            silo => silo.AddGrainDirectory<IGrainDirectory>("redis", (_, _) => throw new NotSupportedException());

        AssertWarns(await AssertMovesAsync(), "grain directory");
    }

    [Fact]
    public async Task Finish_SiloHasDurableJobs_Warns()
    {
        Source.Configure = silo => silo.AddDurableJobs();

        AssertWarns(await AssertMovesAsync(), "durable jobs");
    }

    private static StateKeys ListRows(SqlStateRow[] rows) => StateKeys.FromSqlRows(_ => rows.ToAsyncEnumerable());
}
