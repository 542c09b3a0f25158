using System.Globalization;
using System.Text;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Jobs;

namespace Doozer.Cli.Tests.Jobs;

public sealed class JobReportTests
{
    private const int Day = 24 * 60 * 60;

    [Fact]
    public void Problem_ByDueTimeAndClaim_NamesTheLateJobs()
    {
        var now = DateTimeOffset.Parse(JobDelayCase.Now, CultureInfo.InvariantCulture);

        Assert.All(JobDelayCase.All, job =>
        {
            JobState state = JobState.Parse(Encoding.UTF8.GetBytes(job.State))!;
            var report = new JobReport(job.Name, state, job.IsRunning ? "host" : null, now);
            Assert.Equal(job.IsLate, report.Problem?.StartsWith("is late", StringComparison.Ordinal) == true);
        });
    }

    [Theory]
    [InlineData(-120, 0, true)]
    [InlineData(-60, 60, false)]
    [InlineData(3600, 60, false)]
    [InlineData(3600, 61, true)]
    [InlineData(4 * Day, Day + 60, false)]
    [InlineData(4 * Day, Day + 61, true)]
    public void Problem_ResumedWithoutAProcess_IsLateIfItWasOrAMinuteAfterItIsDue(int dueAtPause, int sinceResume, bool isLate)
    {
        var paused = DateTimeOffset.Parse(JobDelayCase.Now, CultureInfo.InvariantCulture);
        DateTimeOffset resumed = paused.AddDays(3);
        var state = new JobState { Plan = new("0 2 * * *", "UTC"), Next = paused.AddSeconds(dueAtPause) };

        state = JobControl.Pause(state, isClaimed: false, paused);
        state = JobControl.Pause(state, isClaimed: false, resumed);
        Assert.Null(new JobReport("report", state, null, resumed).Problem);
        state = JobControl.Resume(state, isClaimed: false, resumed);

        Assert.Equal(isLate, new JobReport("report", state, null, resumed.AddSeconds(sinceResume)).Problem is not null);

        // A second pause changes nothing.
        state = JobControl.Resume(JobControl.Pause(state, isClaimed: false, resumed), isClaimed: false, resumed);
        Assert.Equal(isLate, new JobReport("report", state, null, resumed.AddSeconds(sinceResume)).Problem is not null);
    }
}
