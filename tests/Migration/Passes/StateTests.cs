using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using static Orleans.Doozer.CopyProblemKind;

namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>Tests how a pass writes, removes and verifies states.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StateTests : PassTest
{
    [Theory]
    [InlineData(KeyFormat.Redis, KeyFormat.Sql)]
    [InlineData(KeyFormat.Sql, KeyFormat.Table)]
    [InlineData(KeyFormat.Table, KeyFormat.Blobs)]
    [InlineData(KeyFormat.Blobs, KeyFormat.Ids)]
    [InlineData(KeyFormat.Ids, KeyFormat.Redis)]
    public async Task Finish_StatesChangedAfterTheRehearsal_CopiesOnlyTheDifferences(KeyFormat source, KeyFormat target)
    {
        Use(source, target);
        Array.ForEach(["cart/changed", "cart/cleared", "cart/removed", "order/1"], grain => Source.Put(grain));
        await RehearseAsync().SucceedsAsync();
        Source.Put("cart/changed", "newer");
        Source.Put("cart/new");
        Source.Clear("cart/cleared");
        Source.Delete("cart/removed");
        Source.BeforeCall = call => Assert.DoesNotMatch("^(write|clear)", call);

        var report = await AssertMovesAsync();

        Assert.Equal([new(2, 1, 2), default, new(0, 1, 0)], report.States.Values);
        Assert.Empty(report.Warnings);
    }

    [Theory]
    [InlineData("cart/ann")]
    [InlineData("cart/new")]
    [InlineData("cart/cleared")]
    [InlineData("cart/removed")]
    public async Task Finish_AnyStateChangesInTheTargetBeforeTheVerification_Fails(string grain)
    {
        Source.Put("cart/removed");
        Source.Clear("cart/cleared");
        await RehearseAsync().SucceedsAsync();
        Source.Put("cart/new");
        Source.Delete("cart/removed");
        When("Verifying states", () => Target.Put(grain, "other"));

        await FinishAsync().FailsAsync(VerificationFailed, grain);
    }

    [Fact]
    public async Task Finish_OnlyRemovesAState_StillVerifiesTheOthers()
    {
        Source.Put("cart/bob");
        await RehearseAsync().SucceedsAsync();
        Source.Clear("cart/bob");
        When("Removing states", () => Target.Put("cart/ann", "other"));

        await FinishAsync().FailsAsync(VerificationFailed, "cart/ann");
    }

    [Theory]
    [InlineData("write cart/ann")]
    [InlineData("clear cart/bob")]
    public async Task Finish_AnotherWriterIsFaster_KeepsItsStateAndFails(string call)
    {
        var grain = call.Split(' ')[1];
        Source.Put("cart/bob");
        await RehearseAsync().SucceedsAsync();
        Source.Put("cart/ann", "newer");
        Source.Clear("cart/bob");
        Target.BeforeCall = On(call, () => Target.Put(grain, "other"));

        await FinishAsync().FailsAsync(VerificationFailed, grain);

        Assert.Equal("other", Target[grain]);
    }

    [Fact]
    public async Task Finish_OneReadFails_KeepsThatStateCopiesTheOthersAndCanBeRepeated()
    {
        await RehearseAsync().SucceedsAsync();
        Source.Put("cart/bob");
        Source.BeforeCall = On("read cart/ann", () => throw new IOException("the read broke"));

        await FinishAsync().FailsAsync(ProviderFailed, "cart/ann", "the read broke");

        Assert.Equal(Source.States, Target.States);
        Source.BeforeCall = null;
        await AssertMovesAsync();
    }

    [Theory]
    [InlineData(99, 99)]
    [InlineData(150, 101)]
    public async Task Finish_ManyWritesFail_StopsAfterAHundred(int failures, int problems)
    {
        PutCarts(failures - 1);
        Target.BeforeCall = On("write cart/", () => throw new IOException());

        Assert.Equal(problems, (await FinishAsync().FailsAsync(ProviderFailed)).ProblemCount);
    }

    [Fact]
    public async Task Report_OverAThousandProblems_CountsAllAndListsAThousand()
    {
        PutCarts(1_000);
        Target.BeforeCall = On("write cart/", () => throw new InconsistentStateException());

        var report = await FinishAsync().FailsAsync(VerificationFailed);

        Assert.Equal((1_001, 1_000), (report.ProblemCount, report.Problems.Count));
    }

    [Theory]
    [InlineData("Listing the keys of the source")]
    [InlineData("Listing the keys of the target")]
    [InlineData("Copying states")]
    [InlineData("Checking the silos")]
    [InlineData("Reading the reminders")]
    public async Task Finish_IsCanceled_ThrowsAndWritesNothing(string step)
    {
        using var stop = new CancellationTokenSource();
        When(step, stop.Cancel);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CreateCopy().FinishAsync(stop.Token));

        Assert.Empty(Target.Records);
    }

    [Fact]
    public async Task Progress_ManyStates_HasNoLineForEachStateOrForAnEmptyStep()
    {
        PutCarts(99);
        using var progress = new StringWriter();
        Progress = progress;

        await AssertMovesAsync();

        var lines = progress.ToString().Split(progress.NewLine);
        Assert.Contains("Copying states: 0 of 100", lines);
        Assert.DoesNotContain(lines, line => line.EndsWith(" of 0", StringComparison.Ordinal));
        Assert.InRange(lines.Length, 1, 99);
    }

    [Fact]
    public async Task Pass_Completes_HasStartedAndStoppedEachStorageAndDisposedItsHost()
    {
        var calls = new List<string>();
        Source.BeforeCall = calls.Add;
        Source.Configure = silo => silo.Services.AddSingleton(_ => new Connection(calls))
            .AddOptions<MemoryDatabase.StorageOptions>("named").Configure<Connection>((_, _) => { });

        await AssertMovesAsync();

        Assert.Equal(
            ["start named", "stop named", "close named"], calls.Where(call => call.EndsWith(" named", StringComparison.Ordinal)));
    }

    [Fact]
    public Task Pass_StorageDoesNotStart_ReportsTheCause()
    {
        Target.BeforeCall = On("start named", () => throw new IOException("no such table"));

        return FinishAsync().FailsAsync(ProviderFailed, "'named'", "target", "no such table");
    }

    [Fact]
    public async Task Finish_SourceHasOnlyClearedStates_KeepsTheTarget()
    {
        await RehearseAsync().SucceedsAsync();
        Source.Clear("cart/ann");

        await FinishAsync().FailsAsync(EmptySource, "ServiceId");

        Assert.Single(Target.States);
    }

    [Fact]
    public async Task Finish_OneStorageHasNoRecord_KeepsItsStatesUntilItIsNamedAsEmpty()
    {
        Source.Put("order/1");
        await RehearseAsync().SucceedsAsync();
        Source.Delete("order/1");
        Configure = copy => copy.EmptyStorages.Remove("named");

        await FinishAsync().FailsAsync(EmptySource, "order/1");

        Assert.NotNull(Target["order/1"]);
        Configure = null;
        await AssertMovesAsync();
    }

    [Fact]
    public async Task Finish_EmptyStorageIsNotNamed_FailsOnlyIfAGrainClassUsesIt()
    {
        Configure = copy => copy.EmptyStorages.Clear();

        var report = await FinishAsync().FailsAsync(EmptySource, "'named'", "Grain");

        Assert.Equal(1, report.ProblemCount);
        AssertWarns(report, "'PubSubStore'");
    }

    [Fact]
    public async Task Pass_StorageHasOnlyClearedStates_RemovesThemAndWarnsInARehearsal()
    {
        StartSourceSilo();
        Source.Put("order/1");
        Configure = copy => copy.EmptyStorages.Remove("named");
        Assert.Empty((await RehearseAsync().SucceedsAsync()).Warnings);
        Source.Clear("order/1");

        AssertWarns(await RehearseAsync().SucceedsAsync(), "'named'", "EmptyStorages");

        Source.Membership.Rows.RemoveAt(1);
        Assert.Empty((await AssertMovesAsync()).Warnings);
    }

    [Fact]
    public async Task Finish_StorageIsSkipped_LeavesItsStatesOnBothSides()
    {
        Source.Put("order/1");
        Configure = copy =>
        {
            copy.SkippedStorages.Add("named");
            copy.ExtraGrains.Add(GrainId.Parse("order/1"));
        };
        await RehearseAsync().SucceedsAsync();
        Target.Put("order/2");

        var report = await FinishAsync().SucceedsAsync();

        Assert.Equal(["Default", "PubSubStore"], report.States.Keys);
        Assert.Equal((null, "order/2"), (Target["order/1"], Target["order/2"]));
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, true, false)]
    public async Task Finish_StatesExpire_FailsIfOnlyTheSourcesDo(bool inSource, bool inTarget, bool fails)
    {
        Source.Configure = Expiring(inSource);
        Target.Configure = Expiring(inTarget);

        await AssertFailsIfAsync(fails, CopyProblemKind.Configuration, "SkippedStorages", "EntryExpiry");

        static Action<ISiloBuilder> Expiring(bool expires) => WithOptions(
            options => options.EntryExpiry = expires ? TimeSpan.FromDays(1) : null);
    }

    [Theory]
    [InlineData("camel", "camel", false)]
    [InlineData("camel", "snake", true)]
    [InlineData("strict", "strict", false)]
    [InlineData("strict", "camel", true)]
    public async Task Finish_OwnSerializers_FailsIfTheyDiffer(string source, string target, bool fails)
    {
        Source.Configure = WithOptions(options => options.GrainStorageSerializer = Create(source));
        Target.Configure = WithOptions(options => options.GrainStorageSerializer = Create(target));

        await AssertFailsIfAsync(fails, CopyProblemKind.Configuration, "serializer");

        static IGrainStorageSerializer Create(string kind) => kind switch
        {
            "camel" => new NamingSerializer(JsonNamingPolicy.CamelCase),
            "snake" => new NamingSerializer(JsonNamingPolicy.SnakeCaseLower),
            _ => new StrictSerializer(),
        };
    }

    [Fact]
    public async Task Report_Formatted_HasTheCountsTheFindingsAndTheResult()
    {
        Source.Put("cart/bob");

        var rehearsal = await RehearseAsync().SucceedsAsync();
        var last = await FinishAsync().SucceedsAsync();
        var repeated = await FinishAsync().FailsAsync(TargetInUse);
        var late = await RehearseAsync().FailsAsync(TargetInUse);

        Assert.Matches(@"(?s)Default: 2 written.*Reminders: 1 written.*Warning: .*rehearsal succeeded", $"{rehearsal}");
        Assert.Matches(@"(?s)Default: 0 written, 2 unchanged.*last pass succeeded", $"{last}");
        Assert.Matches(@"(?s)^Problem \(TargetInUse\).*last pass FAILED", $"{repeated}");
        Assert.Contains("rehearsal FAILED", $"{late}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Report_PassFailsAfterItHasCopied_HasTheCounts()
    {
        Target.Reminders.BeforeWrite = _ => throw new IOException();

        var report = await FinishAsync().FailsAsync(ProviderFailed, "'tick'");

        Assert.Contains("Default: 1 written", $"{report}", StringComparison.Ordinal);
    }

    private static Action<ISiloBuilder> WithOptions(Action<MemoryDatabase.StorageOptions> configure) =>
        silo => silo.Services.Configure("named", configure);

    private void PutCarts(int count)
    {
        for (var number = 0; number < count; number++)
        {
            Source.Put($"cart/k{number}");
        }
    }

    private sealed class Connection(List<string> calls) : IDisposable
    {
        public void Dispose() => calls.Add("close named");
    }

    /// <summary>Accepts only the application's classes.</summary>
    private sealed class StrictSerializer : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => throw new NotSupportedException();

        public T? Deserialize<T>(BinaryData input) => throw new NotSupportedException();
    }
}
