using static Orleans.Doozer.CopyProblemKind;

namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>Tests how a pass copies reminders.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ReminderTests : PassTest
{
    [Fact]
    public async Task Finish_RemindersChangedAfterTheRehearsal_CopiesOnlyTheDifferences()
    {
        Array.ForEach(["later", "slower", "removed"], name => Source.Reminders.Put(name));
        await RehearseAsync().SucceedsAsync();
        Source.Reminders.Put("later", start: MemoryReminders.Start.AddSeconds(1));
        Source.Reminders.Put("slower", period: MemoryReminders.Period + TimeSpan.FromMilliseconds(1));
        Source.Reminders.Put("new");
        Source.Reminders.Rows.TryRemove("removed", out _);

        var report = await FinishAsync().SucceedsAsync();

        Assert.Equal(Describe(Source), Describe(Target));
        Assert.Equal(new CopyCounts(Written: 3, Unchanged: 1, Removed: 1), report.Reminders);

        static IEnumerable<string> Describe(MemoryDatabase side) =>
            side.Reminders.Rows.Values.Select(row => $"{row.GrainId} {row.ReminderName} {row.StartAt:O} {row.Period}").Order();
    }

    [Fact]
    public async Task Finish_DatabaseRoundsTheTimesAndOmitsTheZone_CountsTheReminderAsUnchanged()
    {
        Source.Reminders.Put(
            "tick", MemoryReminders.Start.AddMilliseconds(999), MemoryReminders.Period + TimeSpan.FromTicks(9_999));
        Target.Reminders.BeforeWrite = row =>
        {
            row.StartAt = DateTime.SpecifyKind(MemoryReminders.Start, DateTimeKind.Unspecified);
            row.Period = MemoryReminders.Period;
        };
        await RehearseAsync().SucceedsAsync();

        Assert.Equal(new CopyCounts(Written: 0, Unchanged: 1, Removed: 0), (await FinishAsync().SucceedsAsync()).Reminders);
    }

    [Fact]
    public Task Finish_TargetStoresAnotherPeriod_FailsTheVerification()
    {
        Target.Reminders.BeforeWrite = row => row.Period /= 2;

        return FinishAsync().FailsAsync(VerificationFailed, "'tick'", "listener/1");
    }

    [Fact]
    public async Task Finish_TargetKeepsARemovedReminder_FailsTheVerification()
    {
        await RehearseAsync().SucceedsAsync();
        Target.Reminders.Put("old");
        Target.Reminders.Undeletable = "old";

        await FinishAsync().FailsAsync(VerificationFailed, "'old'");
    }

    [Fact]
    public async Task Pass_SourceOmitsAReminderFromItsList_KeepsItAndFailsOnlyTheLastPass()
    {
        Source.Reminders.Put("hidden");
        await RehearseAsync().SucceedsAsync();
        Source.Reminders.Unlisted = "hidden";

        await RehearseAsync().SucceedsAsync();
        await FinishAsync().FailsAsync(KeyMismatch, "'hidden'");

        Assert.Equal(2, Target.Reminders.Rows.Count);
    }

    [Fact]
    public async Task Finish_SourceHasLostAllReminders_KeepsThemUntilThatIsAllowed()
    {
        await RehearseAsync().SucceedsAsync();
        Source.Reminders.Rows.Clear();

        await FinishAsync().FailsAsync(EmptySource, "EmptyReminders");
        Assert.Single(Target.Reminders.Rows);
        EmptyReminders = true;

        AssertWarns(await FinishAsync().SucceedsAsync(), "ServiceId");
        Assert.Empty(Target.Reminders.Rows);
    }

    [Fact]
    public async Task Finish_NeitherSideHasAReminder_Warns()
    {
        Source.Reminders.Rows.Clear();

        AssertWarns(await AssertMovesAsync(), "ServiceId");
    }

    [Fact]
    public async Task Finish_TableDoesNotStart_CancelsWhatItHasBegun()
    {
        var isCanceled = false;
        Target.Reminders.BeforeStart = token =>
        {
            token.Register(() => isCanceled = true);
            throw new TimeoutException();
        };

        await FinishAsync().FailsAsync(ProviderFailed, "reminder table");

        Assert.True(isCanceled);
    }

    [Fact]
    public async Task Finish_RemindersAreSkipped_CopiesNone()
    {
        SkipReminders = true;

        await AssertMovesAsync();

        Assert.Empty(Target.Reminders.Rows);
    }

    [Fact]
    public async Task Finish_AllStoragesAreSkipped_NeedsAReminderAndStillSealsTheTarget()
    {
        Configure = copy => copy.SkippedStorages.UnionWith(Shop.Storages);
        RequireFinishedSource = true;
        Source.Reminders.Rows.Clear();
        await FinishAsync().FailsAsync(EmptySource);
        Source.Reminders.Put("tick");
        Target.Reminders.BeforeWrite = _ => Assert.Single(Target.Records, record => record.IsMarker);

        Assert.Equal(1, (await FinishAsync().SucceedsAsync()).Reminders.Written);

        Assert.Empty(Target.States);
        await FinishAsync().FailsAsync(TargetInUse);
    }
}
