using System.Diagnostics;
using Orleans.Doozer.Security;
using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests;

/// <summary>Rotates the secret of a running cluster.</summary>
public sealed class SecretChangeTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Writers = 128;
    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("doozer-secrets-");
    private readonly List<DoozerdProcess> _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var node in _nodes)
        {
            await node.DisposeAsync();
        }

        _files.Delete(recursive: true);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Secret_RotatedInThreeStepsUnderLoad_CausesNoDisruption()
    {
        var (old, next) = (ClusterSecret.Create(), ClusterSecret.Create());
        await StartAsync(old);
        await using var client = DoozerClient.Connect(_nodes[0].Uri, new() { Identity = new() { SecretFile = Write("client", old) } });
        using var stop = new CancellationTokenSource();
        var watch = Stopwatch.StartNew();
        var load = Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => LoadAsync(client, writer, stop.Token)));

        // Each step accepts a caller that was rejected before, or the reverse.
        (string Secrets, string Caller, bool IsLetIn)[] steps =
            [($"{old}\n{next}\n", $"{next}\n{old}\n", true), ($"{next}\n{old}\n", next, true), ($"{next}\n", $"{old}\n{next}\n", false)];
        foreach (var (secrets, caller, isLetIn) in steps)
        {
            // The nodes are updated in turn, as by an operator. All of them finish a step before the next begins.
            foreach (var node in _nodes)
            {
                Write(NameOf(node), secrets);
            }

            Write("client", secrets);
            foreach (var node in _nodes)
            {
                await Wait.UntilAsync(async () => await PrivateNode.IsAcceptedAsync(node, caller) == isLetIn, "the node has reloaded its secrets");
            }
        }

        // The restart forces the node to reopen all its connections.
        await _nodes[2].KillAsync();
        await _nodes[2].StartAsync();
        await stop.CancelAsync();
        var writes = (await load).Sum();
        output.WriteLine($"{writes / watch.Elapsed.TotalSeconds:n0} writes a second, none failed");
        Assert.True(writes > 0);
    }

    private static string NameOf(DoozerdProcess node) => $"node-{node.Port}";

    private static async Task<int> LoadAsync(DoozerClient client, int writer, CancellationToken stop)
    {
        var count = 0;
        for (; !stop.IsCancellationRequested; count++)
        {
            await client.SetAsync($"/load/{writer}", "value", Revision.Clobber, CancellationToken.None);
        }

        return count;
    }

    private async Task StartAsync(string secret)
    {
        var ports = TestPorts.TakeForDoozerd(3);
        foreach (var port in ports)
        {
            var node = new DoozerdProcess(port, port == ports[0] ? null : ports[0], Path.Combine(_files.FullName, $"data-{port}"));
            node.Environment["DOOZER_SECRET_FILE"] = Write(NameOf(node), secret);
            _nodes.Add(node);
            await node.StartAsync();
        }
    }

    /// <summary>Replaces a file atomically, so that no reader sees partial content.</summary>
    private string Write(string name, string text)
    {
        var path = Path.Combine(_files.FullName, name);
        File.WriteAllText(path + ".new", text);
        File.Move(path + ".new", path, overwrite: true);
        return path;
    }
}
