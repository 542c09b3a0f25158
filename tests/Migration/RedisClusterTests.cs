using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Migration.Tests;

[Trait(Tier.Name, Tier.Scheduled)]
public sealed class RedisClusterTests
{
    [Fact]
    public async Task SingleCall_ThreePrimariesThatDenyKeys_KeepsEveryAnswer()
    {
        using var first = await StartNodeAsync();
        using var second = await StartNodeAsync();
        using var third = await StartNodeAsync();
        string[] nodes = [.. new[] { first, second, third }.Select(node => $"127.0.0.1:{node.Port}")];
        var created = await Programs.RunAsync("redis-cli", ["--cluster", "create", .. nodes, "--cluster-yes"]);
        Assert.True(created.ExitCode == 0, created.Output + created.Error);
        await Task.WhenAll(nodes.Select(node => Wait.UntilAsync(() => ServesAsync(node), "the Redis cluster serves")));
        await using var doozer = await DoozerTestCluster.StartAsync(nodes: 1);

        await SingleCallTrip.RunAsync(RedisFixture.Deploy(Deployment.NewId(), $"{nodes[0]},{RedisFixture.Timeouts}"), doozer);
    }

    private static async Task<bool> ServesAsync(string node)
    {
        var info = await Programs.RunAsync("redis-cli", ["-u", $"redis://{node}", "cluster", "info"]);
        return info.Output.Contains("cluster_state:ok", StringComparison.Ordinal);
    }

    private static Task<LocalServer> StartNodeAsync()
    {
        var bus = TestPorts.Take();
        return LocalServer.StartAsync(port =>
        [
            "redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--save", "", "--cluster-enabled", "yes",
            "--cluster-port", $"{bus}", "--rename-command", "KEYS", "",
        ]);
    }
}
