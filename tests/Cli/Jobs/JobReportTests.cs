using System.Globalization;
using System.Text;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Jobs;

namespace Doozer.Cli.Tests.Jobs;

public sealed class JobReportTests
{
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
}
