using System.Globalization;
using System.Text;
using Doozer.Cli.Jobs;
using Orleans.Doozer;

namespace Doozer.Cli.Tests.Jobs;

public sealed class JobReportTests
{
    [Fact]
    public void Problem_CasesOfTheWebUi_NamesTheSameJobsAsLate()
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
