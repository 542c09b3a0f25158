namespace Orleans.Doozer.SystemTests;

[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class BlockedThreadsTests(SharedNode shared)
{
    [Fact]
    public async Task Calls_TheProgramBlocksItsThreads_BlameNeitherTheClusterNorAnotherHolder()
    {
        var cluster = await shared.StartAsync();

        var result = await Programs.RunAsync(Path.ChangeExtension(typeof(BlockedThreadsTests).Assembly.Location, null), ["blocked", "--uri", cluster.Uri]);

        Assert.Equal(0, result.ExitCode);
        Assert.All(
            result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries),
            line => Assert.True(line == "held" || line.Contains("thread", StringComparison.Ordinal), line));
        Assert.DoesNotContain("majority", result.Error, StringComparison.Ordinal);
    }
}
