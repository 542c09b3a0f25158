namespace Orleans.Doozer.Client.Tests.Jobs;

/// <summary>Tests each step of scheduling one job in one process.</summary>
public sealed class JobSchedulerTests
{
    private const string Name = "report";
    private static readonly DateTimeOffset Ten = new(2026, 6, 1, 10, 0, 0, TimeSpan.Zero);
    private static readonly JobPlan AtTwo = new("0 2 * * *", "UTC");
    private long _revision;

    [Fact]
    public void Start_NewTwoAmJobAtTenAm_WaitsForTheNextDueTime()
    {
        var (board, state) = Start(AtTwo);

        Assert.Equal(Ten.AddHours(16), state.Next);
        Assert.InRange(Assert.IsType<JobStep.Wait>(board.Next(Ten, true)).Until!.Value, Ten.AddHours(16), Ten.AddHours(16) + JobScheduler.MaxJitter);
    }

    [Fact]
    public void Run_ContinuesAfterLosingItsClaim_IsRepeatedHereOnlyAfterItReturns()
    {
        var (board, _) = Start(AtTwo);
        var run = FindRun(board, Ten.AddDays(1));
        board.RecordStart(run);
        See(board, run.State);
        board.Next(Ten.AddDays(2), true);
        Assert.IsType<JobStep.Wait>(board.Next(Ten.AddDays(3), true));

        board.RecordReturn(run);

        Assert.Equal(2, FindRun(board, Ten.AddDays(3)).State.Turn!.Attempt);
    }

    [Fact]
    public void Run_HangsAndIsCanceledByForce_FreesTheJobInThisProcess()
    {
        var (board, _) = Start(AtTwo);
        var run = FindRun(board, Ten.AddDays(1));
        board.RecordStart(run);

        See(board, JobRules.CompleteAbandoned(JobRules.RequestCancellation(run.State, "ann")!, Ten.AddDays(1))!);

        Assert.Equal(1, FindRun(board, Ten.AddDays(2)).State.Turn!.Attempt);
    }

    [Fact]
    public void Pause_ManualRunWasInterrupted_RepeatsIt()
    {
        var (board, state) = Start(AtTwo);
        See(board, JobRules.Pause(state) with { Turn = new(Ten, Ten, 0, 1) });

        Assert.Equal(new(Ten, Ten, 0, 2), FindRun(board, Ten).State.Turn);
    }

    [Fact]
    public void Pause_ScheduledRunWasInterrupted_CompletesItSoThatARequestSucceeds()
    {
        var (board, state) = Start(AtTwo);
        See(board, JobRules.Pause(state) with { Turn = new(Ten, Ten, 1, 1) });

        var saved = Assert.IsType<JobStep.Save>(board.Next(Ten, true)).State;

        Assert.Equal(JobAttempt.Interrupted, Assert.Single(JobHistory.Of(saved)).Outcome);
        Assert.NotNull(JobRules.RequestRun(saved, Ten));
    }

    /// <summary>A job that looks new may be an existing one whose state has not arrived yet.</summary>
    [Fact]
    public void Start_FilesNotYetReceived_WritesNothing()
    {
        var board = NewScheduler("Shop");
        board.AwaitInitialState();
        Assert.IsType<JobStep.Wait>(board.Next(Ten, true));

        board.Reset(Name);

        Assert.IsType<JobStep.Save>(board.Next(Ten, true));
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(11, null)]
    public void Run_ThatWouldStartTooLate_IsSkippedAndCountedInTheNext(int minutes, int? count)
    {
        var (board, state) = Start(AtTwo with { StartWithin = TimeSpan.FromMinutes(10) });

        // No process was running at 02:00.
        var step = board.Next(state.Next!.Value.AddMinutes(minutes), true);

        Assert.Equal(count, (step as JobStep.Run)?.State.Turn?.Count);
        var next = FindRun(board, state.Next.Value.AddDays(1));
        Assert.Equal((state.Next, 2), (next.State.Turn!.First, next.State.Turn.Count));
    }

    [Fact]
    public void Run_WithoutCapacity_IsLeftToOtherProcesses()
    {
        var (board, state) = Start(AtTwo);

        Assert.IsType<JobStep.Wait>(board.Next(state.Next!.Value.AddMinutes(1), hasCapacity: false));
        Assert.IsType<JobStep.Run>(board.Next(state.Next.Value.AddMinutes(1), hasCapacity: true));
    }

    [Fact]
    public void Pause_ThenResume_SkipsMissedDueTimesAndRunsAgain()
    {
        var (board, state) = Start(AtTwo);
        See(board, JobRules.Pause(state));
        Assert.Null(Assert.IsType<JobStep.Wait>(board.Next(Ten.AddDays(3), true)).Until);

        See(board, JobRules.Resume(JobRules.Pause(state), isRunning: false));

        Assert.Equal(Ten.AddDays(3).AddHours(16), Assert.IsType<JobStep.Save>(board.Next(Ten.AddDays(3), true)).State.Next);
    }

    [Fact]
    public void Resume_OfALateJob_IsLateUntilAProcessHasScheduledIt()
    {
        var (board, state) = Start(AtTwo);
        var now = Ten.AddDays(3);
        See(board, JobControl.Resume(JobControl.Pause(state, isClaimed: false, now), isClaimed: false, now));
        Assert.Single(board.FindProblems(now));

        var scheduled = Assert.IsType<JobStep.Save>(board.Next(now, true)).State;
        See(board, scheduled);

        Assert.Null(scheduled.UnattendedSince);
        Assert.Empty(board.FindProblems(now));
    }

    [Theory]
    [InlineData(true, JobAttempt.Failed)]
    [InlineData(false, JobAttempt.Failed, JobAttempt.Succeeded)]
    [InlineData(true, JobAttempt.Failed, JobAttempt.Failed, JobAttempt.Succeeded)]
    [InlineData(false, JobAttempt.Canceled)]
    public void FindProblems_ByTheOutcomesOfItsRuns_ReportsOnlyLastOrRepeatedFailures(bool hasProblem, params string[] outcomes)
    {
        var (board, state) = Start(AtTwo);
        foreach (var (index, outcome) in outcomes.Index())
        {
            var due = Ten.AddMinutes(index);
            var error = outcome == JobAttempt.Succeeded ? null : "error";
            state = JobRules.Complete(state, new(new(due, due, 1, 1), due, due, "host", error) { Outcome = outcome });
        }

        See(board, state);

        Assert.Equal(hasProblem, board.FindProblems(Ten.AddHours(1)).Any());
    }

    [Fact]
    public void Trigger_PausedJob_RunsItOnce()
    {
        var (board, state) = Start(AtTwo);
        See(board, JobRules.RequestRun(JobRules.Pause(state), Ten)!);

        var run = FindRun(board, Ten);

        Assert.Equal((0, 1, state.Next), (run.State.Turn!.Count, run.State.Turn.Attempt, run.State.Next));
        Assert.Null(JobRules.RequestRun(run.State, Ten));
    }

    [Fact]
    public void Next_ComputedByAClockThatWasAhead_IsMovedBack()
    {
        var (board, state) = Start(AtTwo);
        See(board, state with { Next = state.Next!.Value.AddYears(1) });

        Assert.IsType<JobStep.CheckClock>(board.Next(Ten, true));
        var saved = Assert.IsType<JobStep.Save>(board.Next(Ten, true));

        Assert.Equal((state, state.Next.Value.AddYears(1)), (saved.State, saved.RewoundFrom));
    }

    [Fact]
    public void Next_ComputedAfterTheClockJumpedForward_IsKept()
    {
        var (board, state) = Start(AtTwo);
        See(board, state with { Next = state.Next!.Value.AddYears(1) });

        Assert.IsType<JobStep.CheckClock>(board.Next(Ten, true));

        Assert.IsType<JobStep.Wait>(board.Next(Ten.AddYears(1), true));
    }

    [Fact]
    public void State_WithFieldsOfALaterVersion_PreservesThem()
    {
        var state = JobState.Parse("""{"plan":{"cron":"0 2 * * *","zone":"UTC"},"colour":"blue"}"""u8)!;

        Assert.Contains("\"colour\":\"blue\"", System.Text.Encoding.UTF8.GetString(JobRules.Pause(state).Format()), StringComparison.Ordinal);
        Assert.Null(JobState.Parse("rubbish"u8));
        Assert.Null(JobState.Parse("{}"u8));
    }

    /// <summary>Two applications with a job of the same name would claim each other's runs.</summary>
    [Theory]
    [InlineData("0 2 * * *")]
    [InlineData("0 3 * * *")]
    public void Start_AnotherApplicationHasTheJob_IsReportedToBoth(string cron)
    {
        var shop = NewScheduler("Shop");
        var creation = Assert.IsType<JobStep.Save>(shop.Next(Ten, true));
        var created = creation.State;
        var billing = NewScheduler("Billing", cron);
        See(billing, created);
        See(shop, created);
        shop.RecordSave(creation, _revision, Ten);
        Assert.Equal([(Name, "Shop")], billing.FindShared());
        Assert.Empty(shop.FindShared());

        var announced = Assert.IsType<JobStep.Save>(billing.Next(Ten, true)).State;
        See(billing, announced);
        See(shop, announced);

        Assert.Equal([(Name, "Billing")], shop.FindShared());
        Assert.IsType<JobStep.Wait>(billing.Next(Ten, true));
        Assert.IsType<JobStep.Wait>(shop.Next(Ten, true));
    }

    [Theory]
    [InlineData("Production", "Staging", "Shop (Production)")]
    [InlineData("Production", "PRODUCTION", null)]
    [InlineData(null, "Production", null)]
    public void FindShared_SameApplication_ReportsOnlyAnotherEnvironment(string? first, string second, string? reported)
    {
        var created = Assert.IsType<JobStep.Save>(NewScheduler("Shop", environment: first).Next(Ten, true)).State;
        var later = NewScheduler("Shop", environment: second);

        See(later, created);

        Assert.Equal(reported, later.FindShared().SingleOrDefault().Application);
        var announced = (later.Next(Ten, true) as JobStep.Save)?.State ?? created;
        Assert.Equal(second, announced.Environment, ignoreCase: true);
    }

    /// <summary>A version that is rolled back leaves its schedule behind.</summary>
    [Fact]
    public void Plan_ReplacedByAProcessThatStartedLater_IsReportedToTheEarlierOneOnly()
    {
        var old = NewScheduler("Shop");
        var creation = Assert.IsType<JobStep.Save>(old.Next(Ten, true));
        var created = creation.State;
        See(old, created);
        old.RecordSave(creation, _revision, Ten);
        var canary = NewScheduler("Shop", "0 3 * * *");
        See(canary, created);
        Assert.Empty(canary.FindReplanned());

        var replacement = Assert.IsType<JobStep.Save>(canary.Next(Ten, true));
        var replaced = replacement.State;
        canary.RecordSave(replacement, _revision + 1, Ten);
        Assert.Empty(canary.FindReplanned());
        See(canary, replaced);
        See(old, replaced);

        Assert.Empty(canary.FindReplanned());
        Assert.Equal([(Name, replaced.Plan)], old.FindReplanned());
    }

    [Fact]
    public void Plan_InterruptedRunAndNextRunAreDue_IsSavedAfterTheInterruptedRun()
    {
        var interrupted = new JobTurn(Ten.AddHours(-32), Ten.AddHours(-32), 1, 1);
        var board = NewScheduler("Shop", "0 3 * * *");
        See(board, new() { Plan = AtTwo, Turn = interrupted, Next = Ten.AddHours(-8) });

        var retry = FindRun(board, Ten);
        board.RecordWrite(Name, _revision + 1, Ten);
        See(board, JobRules.Complete(retry.State, new(retry.State.Turn!, Ten, Ten, "me", null)));
        var saved = Assert.IsType<JobStep.Save>(board.Next(Ten, true)).State;

        Assert.Equal(interrupted with { Attempt = 2 }, retry.State.Turn);
        Assert.Equal(("0 3 * * *", Ten.AddHours(-8), Ten.AddHours(17)), (saved.Plan.Cron, saved.Turn?.Due, saved.Next));
    }

    /// <summary>The estimate of the store's time is still before 10:00, which another process has already run.</summary>
    [Theory]
    [InlineData(1, 12, 11)] // The schedule is replaced.
    [InlineData(1, null, 11)] // The job was paused and resumed as well.
    [InlineData(0, 10, 10)] // The run was manual, so it covers no due time.
    [InlineData(1, 10, 10)] // The store's clock was set back, so the due time runs again.
    public void Plan_ReplacedWithALaggingClock_SkipsTheDueTimeThatHasRun(int count, int? oldNext, int newNext)
    {
        var board = NewScheduler("Shop", "0 * * * *");
        See(board, new()
        {
            Plan = new("0 */2 * * *", "UTC"),
            Next = oldNext is { } hour ? Ten.AddHours(hour - 10) : null,
            Last = new(new(Ten, Ten, count, 1), Ten, Ten, "other", null),
        });

        var saved = Assert.IsType<JobStep.Save>(board.Next(Ten.AddSeconds(-1), true)).State;

        Assert.Equal(Ten.AddHours(newNext - 10), saved.Next);
    }

    [Fact]
    public void Resume_WithALaggingClock_SkipsTheDueTimeThatHasRun()
    {
        var (board, state) = Start(AtTwo);
        var due = state.Next!.Value;
        state = JobRules.Pause(state);
        See(board, JobRules.Resume(state with { Last = new(new(due, due, 1, 1), due, due, "other", null) }, isRunning: false));

        var saved = Assert.IsType<JobStep.Save>(board.Next(due.AddSeconds(-1), true)).State;

        Assert.Equal(due.AddDays(1), saved.Next);
    }

    [Fact]
    public void State_OfAnEarlierVersion_IsAdoptedByTheApplicationOnce()
    {
        var (_, old) = Start(AtTwo);
        var board = NewScheduler("Shop");
        See(board, old);

        var saved = Assert.IsType<JobStep.Save>(board.Next(Ten, true));
        See(board, saved.State);

        Assert.Equal(old with { Application = "Shop" }, saved.State);
        Assert.IsType<JobStep.Wait>(board.Next(Ten, true));
    }

    private static JobScheduler NewScheduler(string application, string? cron = null, string? environment = null) => new(
        new Dictionary<string, JobPlan> { [Name] = AtTwo with { Cron = cron ?? AtTwo.Cron } },
        new Random(1), application, environment);

    private (JobScheduler Board, JobState State) Start(JobPlan plan)
    {
        var board = new JobScheduler(new Dictionary<string, JobPlan> { [Name] = plan }, new Random(1));
        var first = Assert.IsType<JobStep.Save>(board.Next(Ten, true));
        See(board, first.State);
        Assert.IsType<JobStep.Wait>(board.Next(Ten, true));
        return (board, first.State);
    }

    /// <summary>Finds the next run, allowing for the short delay in which other processes may claim it.</summary>
    private static JobStep.Run FindRun(JobScheduler board, DateTimeOffset now)
    {
        board.Next(now, true);
        return Assert.IsType<JobStep.Run>(board.Next(now + JobScheduler.MaxJitter, true));
    }

    private void See(JobScheduler board, JobState state) => Assert.Null(board.ApplyWrite(JobFiles.StateOf(Name), state.Format(), ++_revision));
}
