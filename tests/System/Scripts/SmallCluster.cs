using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>A cluster on loopback with a secret and the recommended heap.</summary>
internal sealed class SmallCluster(DoozerdCluster cluster, string secret)
{
    public string Uri => cluster.Uri;

    public string Secret => secret;

    /// <summary>Runs a script against a new cluster. The script fails if a node exits or runs out of memory.</summary>
    public static async Task<string> RunAsync(
        ScriptRun run, ClusterPlan plan, string? doozerd, Func<SmallCluster, Task<string>> act)
    {
        await using var cluster = new DoozerdCluster(plan with { Program = Path.GetFullPath(doozerd ?? Programs.Doozerd) });
        var small = new SmallCluster(cluster, ClusterSecret.Create());
        cluster.IsKept = true;
        run.Print($"after a failure, the nodes' logs and data are kept in {cluster.Root}");
        foreach (var node in cluster.Nodes)
        {
            node.Environment.Remove("DOOZER_INSECURE");
            node.Environment["DOOZER_SECRET"] = small.Secret;
            node.Environment["DOTNET_GCHeapHardLimit"] = $"{Pressure.RecommendedHeapMiB << 20:X}";
        }

        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
        try
        {
            var summary = await act(small);
            small.RequireRunning();
            cluster.IsKept = false;
            return summary;
        }
        catch (Exception exception) when (exception is DoozerException or HttpRequestException or IOException or TimeoutException)
        {
            small.RequireRunning();
            throw new ScriptFailure($"{exception}");
        }
    }

    public void RequireRunning()
    {
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            Pressure.RequireRunning(cluster, node);
        }
    }

    public DoozerClient ConnectOperator() =>
        DoozerClient.Connect(Uri, new() { SinglePort = true, Identity = new() { Secret = secret } });

    /// <summary>Runs the CLI as the operator, and returns its output.</summary>
    public async Task<string> RunCliAsync(params string[] arguments)
    {
        var environment = new Dictionary<string, string> { ["DOOZER_SECRET"] = secret };
        var result = await Programs.RunAsync(Programs.Doozer, arguments, uri: Uri, environment: environment);
        return result.ExitCode == 0 ? result.Output.Trim() : throw new ScriptFailure($"doozer {arguments[0]}: {result.Error}");
    }
}
