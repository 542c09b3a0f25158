namespace Orleans.Doozer.SystemTests;

/// <summary>The workflows and the images build with the newest patch of one SDK, whose runtime is in the programs.</summary>
public sealed class SdkVersionTests
{
    [Theory]
    [InlineData("silo/Dockerfile")]
    [InlineData("client/Samples/EmbeddedSilo/Dockerfile")]
    public void Dockerfile_BuildStage_UsesTheSdkOfTheWorkflows(string dockerfile)
    {
        var version = File.ReadLines(Path.Combine(Programs.Root, ".github/actions/sdk/action.yml"))
            .Single(line => line.Contains("default:", StringComparison.Ordinal))
            .Split(' ')[^1];

        Assert.Matches(@"^\d+\.\d+\.x$", version);
        var image = $"/sdk:{version[..^".x".Length]}-";
        Assert.Contains(image, File.ReadAllText(Path.Combine(Programs.Root, dockerfile)), StringComparison.Ordinal);
    }
}
