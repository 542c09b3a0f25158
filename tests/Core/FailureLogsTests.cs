namespace Orleans.Doozer.Core.Tests;

public sealed class FailureLogsTests
{
    [Fact]
    public void Dispose_AfterAFailedAssertion_KeepsOnlyTheLogs()
    {
        var root = Directory.CreateTempSubdirectory("doozer-logs-");
        var cluster = root.CreateSubdirectory("cluster").FullName;
        File.WriteAllText(Path.Combine(cluster, "n0.log"), "started");
        File.WriteAllText(Path.Combine(cluster, "backup"), "data");
        var logs = new FailureLogs(cluster);
        Assert.NotNull(Record.Exception(() => Assert.Empty(cluster)));

        logs.Dispose();

        Assert.Equal("started", File.ReadAllText(Assert.Single(Directory.GetFiles(logs.Destination))));
        root.Delete(recursive: true);
    }
}
