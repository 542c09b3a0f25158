using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace Orleans.Doozer.SystemTests;

/// <summary>Checks that an operator's mistake produces one clear error line and leaves the running cluster intact.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class BadInputTests(SharedNode shared) : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-badinput-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Doozerd_AttachWhereNoClusterAnswers_LogsEachReasonAndJoinsWhenItComesUp()
    {
        var (ports, web) = (TestPorts.TakeForDoozerd(4), TestPorts.Take());
        using var mute = Listen(ports[2]);
        using var noisy = Listen(ports[3]);
        _ = Task.Run(() => ShoutAsync(noisy));
        await using var joining = new DoozerdProcess("127.0.0.1", ports[1],
        [
            "-l", $"127.0.0.1:{ports[1]}", "-w", $"127.0.0.1:{web}", "-d", Path.Combine(_root, "n1"), "-a", $"127.0.0.1:{ports[0]}",
            "-a", $"127.0.0.1:{ports[2]}", "-a", $"127.0.0.1:{ports[3]}", "-a", "no-such-host.invalid",
        ]);
        joining.Start();
        await Wait.UntilAsync(
            () => Task.FromResult(joining.Log.Contains("Waiting to join", StringComparison.Ordinal)), "the node logs that it is waiting to join");
        var line = Assert.Single(joining.Log.Split('\n'), text => text.Contains("Waiting to join", StringComparison.Ordinal));
        Assert.Contains($"127.0.0.1:{ports[0] + 15_000}: Connection refused", line, StringComparison.Ordinal);
        Assert.Contains($"127.0.0.1:{ports[2] + 15_000}: no answer within", line, StringComparison.Ordinal);
        Assert.Matches($"127.0.0.1:{ports[3] + 15_000}: [^:]*not a membership register", line);
        Assert.Contains("no-such-host.invalid:23046: ", line, StringComparison.Ordinal);

        using var page = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{web}") };
        var session = JsonElement.Parse(await page.GetStringAsync("/api/session"));
        Assert.Equal("starting", session.GetProperty("state").GetString());
        Assert.Contains($"127.0.0.1:{ports[0]}", session.GetProperty("reason").GetString(), StringComparison.Ordinal);
        Assert.Equal(
            [HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable, HttpStatusCode.ServiceUnavailable],
            [await StatusAsync(page, "/livez"), await StatusAsync(page, "/readyz"), await StatusAsync(page, "/api/tree")]);

        await using var founder = new DoozerdProcess(ports[0], attach: null, Path.Combine(_root, "n0"));
        founder.Start();
        await joining.WaitAsync();
        await RequireWriteAsync(joining, "/joined");
        await Wait.UntilAsync(async () => await StatusAsync(page, "/readyz") == HttpStatusCode.OK, "/readyz reports success");
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(page, "/api/tree"));
    }

    [Fact]
    public async Task Doozerd_AttachToAClusterOfAnotherName_FailsWithOneLineAndNoSideEffects()
    {
        var cluster = await shared.StartAsync();
        var port = TestPorts.TakeForDoozerd(1)[0];

        var result = await Programs.RunAsync(
            Programs.Doozerd,
            ["-l", $"127.0.0.1:{port}", "-d", Path.Combine(_root, "west"), "-c", "west", "-a", $"127.0.0.1:{cluster.Nodes[0].Port}"]);

        Assert.Equal(1, result.ExitCode);
        RequireOneComplaint(result.Error, "cluster named 'local'");
        RequireOneComplaint(result.Error, "join 'west'");
        await RequireWriteAsync(cluster.Nodes[0], "/unharmed/by-a-name");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Doozerd_CopiedDataDirectoryWhileTheOriginalRuns_FailsWithOneLineAndNoSideEffects() =>
        await RequireCopyIsRefusedAsync(await shared.StartAsync(), Path.Combine(_root, "copy"));

    /// <summary>Starts a node on a copy of the last node's data and checks that it is refused.</summary>
    internal static async Task RequireCopyIsRefusedAsync(DoozerdCluster cluster, string copy)
    {
        var original = cluster.Nodes[^1];
        Assert.Equal(0, await original.StopAsync());
        Copy(DataOf(original), copy);
        await original.StartAsync();
        var port = TestPorts.TakeForDoozerd(1)[0];
        string[] attach = cluster.Nodes.Count == 1 ? [] : ["-a", $"127.0.0.1:{cluster.Nodes[0].Port}"];

        var result = await Programs.RunAsync(Programs.Doozerd, ["-l", $"127.0.0.1:{port}", "-d", copy, .. attach]);

        Assert.Equal(1, result.ExitCode);
        RequireOneComplaint(result.Error, "is already running");
        foreach (var node in cluster.Nodes)
        {
            await RequireWriteAsync(node, $"/unharmed/{node.Port}");
        }
    }

    internal static void RequireOneComplaint(string error, string expected)
    {
        var complaint = Assert.Single(error.Split('\n'), line => line.StartsWith("doozerd: ", StringComparison.Ordinal));
        Assert.Contains(expected, complaint, StringComparison.Ordinal);
        Assert.DoesNotContain(error.Split('\n'), line => line.TrimStart().StartsWith("at ", StringComparison.Ordinal));
    }

    internal static string DataOf(DoozerdProcess node) =>
        node.Log[(node.Log.IndexOf("data in ", StringComparison.Ordinal) + 8)..].Split('\n')[0].Trim();

    private static async Task RequireWriteAsync(DoozerdProcess node, string path)
    {
        // A node that has just joined must copy the state before it forwards writes.
        using var client = new NodeClient(node.Address);
        await Wait.UntilAsync(
            async () => (await client.SetAsync(path, "x")).Outcome == Outcome.Ok, $"the node on port {node.Port} acknowledges a write; its log:\n{node.Log}");
    }

    private static async Task<HttpStatusCode> StatusAsync(HttpClient page, string path)
    {
        using var response = await page.GetAsync(path);
        return response.StatusCode;
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
        {
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        }
    }

    private static TcpListener Listen(int port)
    {
        var listener = new TcpListener(IPAddress.Loopback, port + 15_000);
        listener.Start();
        return listener;
    }

    private static async Task ShoutAsync(TcpListener noisy)
    {
        // The loop exits when the listener closes.
        while (true)
        {
            using var client = await noisy.AcceptTcpClientAsync();
            await client.GetStream().WriteAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray());
        }
    }
}

/// <summary>Tests a copied data directory while other nodes of its cluster are running.</summary>
[Collection(ClusterTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class CopiedVoterTests(SharedCluster shared)
{
    [Fact]
    public async Task Doozerd_CopiedDirectoryOfAVoter_FailsWithOneLineAndNoSideEffects()
    {
        var copy = Directory.CreateTempSubdirectory("doozer-copy-").FullName;
        await BadInputTests.RequireCopyIsRefusedAsync(await shared.StartAsync(), copy);
        Directory.Delete(copy, recursive: true);
    }
}
