namespace Orleans.Doozer.Migration.Tests;

/// <summary>Assertions that show the whole report when they fail.</summary>
internal static class Reports
{
    public static async Task<CopyReport> SucceedsAsync(this Task<CopyReport> pass)
    {
        var report = await pass.WaitAsync(2 * TestTimes.Hang);
        Assert.True(report.Succeeded, report.ToString());
        return report;
    }

    /// <summary>Requires that all problems have one kind, and that the first one has some texts.</summary>
    public static async Task<CopyReport> FailsAsync(this Task<CopyReport> pass, CopyProblemKind kind, params string[] texts)
    {
        var report = await pass.WaitAsync(2 * TestTimes.Hang);
        Assert.True(!report.Succeeded && report.Problems.All(problem => problem.Kind == kind), report.ToString());
        Assert.All(texts, text => Assert.True(report.Problems[0].Message.Contains(text, StringComparison.Ordinal), $"{report}"));
        return report;
    }
}
