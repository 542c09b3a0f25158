namespace Orleans.Doozer.SystemTests.Compose;

/// <summary>Runs the unmodified docker-compose.yml on a real Docker engine.</summary>
public sealed class ContainerTests
{
    private const int Nodes = 3;

    [SkippableFact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Compose_ThreeContainers_AreHealthySurviveAKillAndAreReachedFromTheHost()
    {
        Skip.If(Path.GetDirectoryName(Programs.Doozerd)!.Contains("/bin/", StringComparison.Ordinal), "only published programs run in an image; name them in DOOZER_TEST_DOOZERD and DOOZER_TEST_DOOZER");
        await using var engine = await DockerEngine.TryStartAsync();
        Skip.If(engine is null, "there is no Docker engine here, or none may be started");
        var service = ComposeFile.Read().Services["doozer1"];
        await engine.ImportAsync(service.Image, service.User);
        Skip.IfNot(await engine.CanRunAsync(service.Image), "this engine cannot run containers");

        await engine.ComposeAsync("up", "-d", "--no-build");
        await WaitUntilHealthyAsync(engine);
        string[] fromHost = ["-a", "doozer:?ca=127.0.0.1:8046&ca=127.0.0.1:8047&ca=127.0.0.1:8048"];
        await engine.DoozerAsync([.. fromHost, "add", "/app/colour", "blue"]);
        await engine.ComposeAsync("kill", "doozer1");
        Assert.Equal("blue", await engine.ComposeAsync("exec", "-T", "doozer2", "doozer", "get", "/app/colour"));
        await engine.ComposeAsync("up", "-d", "--no-build");
        await WaitUntilHealthyAsync(engine);
        Assert.Contains("3 of 3 voters reachable", await engine.DoozerAsync([.. fromHost, "status"]), StringComparison.Ordinal);

        var containers = Lines(await engine.ComposeAsync("ps", "-q"));
        await engine.ComposeAsync("stop");
        Assert.Equal(
            "0 0 0",
            string.Join(' ', Lines(await engine.RunAsync("docker", ["inspect", "-f", "{{.State.ExitCode}}", .. containers]))));
    }

    private static async Task WaitUntilHealthyAsync(DockerEngine engine)
    {
        try
        {
            await Wait.UntilAsync(
                async () => Lines(await engine.RunAsync("docker", "ps", "-q", "--filter", "health=healthy")).Length == Nodes,
                "all containers are healthy", TimeSpan.FromMinutes(3));
        }
        catch (TimeoutException)
        {
            Assert.Fail(await engine.RunAsync("docker", "ps", "-a") + await engine.ComposeAsync("logs", "--tail=20"));
        }
    }

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
