using System.Text;

namespace Orleans.Doozer.Client.Tests.Jobs;

/// <summary>Tests the rules for retries, cancellations and the history, also beside instances that do not know them.</summary>
public sealed class JobRetryTests
{
    private static readonly DateTimeOffset Two = new(2026, 6, 1, 2, 0, 0, TimeSpan.Zero);
    private static readonly JobSchedule Nightly = JobSchedule.Parse("0 2 * * *", "UTC");
    private static readonly JobState Due = new() { Plan = new("0 2 * * *", "UTC"), Next = Two };
    private static readonly JobRetryPolicy Policy = new(4, TimeSpan.FromMinutes(10));

    [Fact]
    public void Retry_EachAttemptCrashesOnceAndThenFails_BacksOffUpToTheLimit()
    {
        var state = Due;
        List<double> minutes = [];
        for (var now = Two; now < Two.AddDays(1); now = JobRules.FindStart(state, Nightly, now)!.Value)
        {
            minutes.Add((now - Two).TotalMinutes);
            state = Fail(Begin(Begin(state, now), now), now);
            Assert.Null(state.Turn);
        }

        Assert.Equal([0, 10, 30, 70, 130], minutes);
        Assert.Equal(5, state.History!.Count(attempt => attempt.Outcome == JobAttempt.Interrupted));
    }

    [Fact]
    public void Retry_TheNextDueTimeWasSkipped_IsPlanned()
    {
        var now = Two.AddHours(1);
        var skipped = Due with { Plan = Due.Plan with { StartWithin = TimeSpan.FromMinutes(5) } };

        var failed = Fail(Begin(JobRules.RequestRun(skipped, now)!, now), now);

        Assert.Equal(now.AddMinutes(10), JobRules.FindStart(failed, Nightly, now));
    }

    [Fact]
    public void Resume_JobIsNotPaused_ChangesNothing() => Assert.All(
        [Due, Begin(Due, Two), Fail(Begin(Due, Two), Two)], state => Assert.Same(state, JobRules.Resume(state, isRunning: false)));

    [Fact]
    public void Resume_WithARequestOrARetry_KeepsItUnlessItWasCanceled()
    {
        var requested = JobRules.RequestRun(JobRules.Pause(Due), Two)!;
        var failed = JobRules.Pause(Fail(Begin(Due, Two), Two));

        Assert.Equal(requested.Turn, JobRules.Resume(requested, isRunning: false).Turn);
        Assert.NotNull(JobRules.FindRetry(JobRules.Resume(failed, isRunning: false)));
        Assert.Null(JobRules.FindRetry(JobRules.Resume(JobRules.RequestCancellation(failed, "ann")!, isRunning: false)));
    }

    [Fact]
    public void Retry_JobIsPaused_AppliesOnlyToAManualRun()
    {
        var scheduled = JobRules.Pause(Fail(Begin(Due, Two), Two));
        var manual = Fail(Begin(JobRules.RequestRun(scheduled, Two)!, Two), Two);

        Assert.Null(JobRules.FindStart(scheduled, Nightly, Two));
        Assert.Equal(Two.AddMinutes(10), JobRules.FindStart(manual, Nightly, Two));
    }

    [Fact]
    public void Retry_AnEarlierVersionCompletesAnotherRun_IsVoidAndTheHistoryHasBothRuns()
    {
        var state = CompleteAsEarlierVersion(JobRules.RequestRun(Fail(Begin(Due, Two), Two), Two.AddMinutes(1))!);

        Assert.Equal(Two.AddDays(1), JobRules.FindStart(state, Nightly, Two.AddHours(1)));
        Assert.Equal(["old", "new"], JobHistory.Of(state).Select(attempt => attempt.Owner));
    }

    [Fact]
    public void CancellationAndTimeLimit_AnEarlierVersionLeavesThemBehind_DoNotAffectTheNextRun()
    {
        var left = CompleteAsEarlierVersion(JobRules.RequestCancellation(Begin(Due, Two), "ann")!);

        var next = JobRules.RequestRun(left, Two.AddHours(1))!;

        Assert.Null(JobRules.FindCancellation(next));
        Assert.Null(JobRules.FindExceededLimit(next, Two.AddHours(2)));
    }

    [Fact]
    public void History_ManyFailures_IsBoundedAndKeepsOneStackTrace()
    {
        var state = Enumerable.Range(0, 30).Select(day => Two.AddDays(day))
            .Aggregate(Due, (job, now) => Fail(Begin(job, now), now));

        Assert.Equal(JobHistory.MaxLength, state.History!.Count);
        Assert.Equal(Two.AddDays(29), Assert.Single(state.History, attempt => attempt.Exception is not null).Turn.Due);
    }

    [Fact]
    public void State_WithIncompleteFields_StillRuns()
    {
        var json = """{"plan":{"cron":"0 2 * * *","zone":"UTC"},"history":[null,{}],"retry":{},"cancel":{},"started":{}}""";
        var state = JobRules.RequestRun(JobState.Parse(Encoding.UTF8.GetBytes(json))!, Two)!;

        Assert.Single(Fail(Begin(state, Two), Two).History!);
    }

    [Fact]
    public void Summarize_DeepChainOfLongMessages_KeepsTheRootCause()
    {
        var error = Enumerable.Range(0, 50).Aggregate(new IOException("root"), (inner, _) => new(new string('x', 9000), inner));

        Assert.EndsWith("IOException: root", ExceptionText.Summarize(error), StringComparison.Ordinal);
        Assert.InRange(ExceptionText.Summarize(error).Length, 0, 500);
    }

    [Theory]
    [InlineData(1, 1, false, false)]
    [InlineData(1, 1, true, true)]
    [InlineData(1, 0, false, true)]
    [InlineData(0, 1, false, true)]
    public void Resume_WithAnUnfinishedRun_DropsOnlyAnInterruptedScheduledOne(int count, int attempt, bool isRunning, bool isKept)
    {
        var paused = JobRules.Pause(Due) with { Turn = new(Two, Two, count, attempt) };

        Assert.Equal(isKept, JobRules.Resume(paused, isRunning).Turn is not null);
    }

    private static JobState Begin(JobState state, DateTimeOffset now) =>
        JobRules.RecordStart(JobRules.Begin(state, Nightly, now), now, "new", TimeSpan.FromMinutes(1));

    private static JobState Fail(JobState state, DateTimeOffset now) =>
        JobState.Parse(JobRules.Complete(state, new(state.Turn!, now, now, "new", "no") { Exception = "at" }, Policy).Format())!;

    private static JobState CompleteAsEarlierVersion(JobState state) =>
        state with { Turn = null, Last = new(state.Turn! with { Attempt = state.Turn.Attempt + 1 }, Two, Two, "old", null) };
}
