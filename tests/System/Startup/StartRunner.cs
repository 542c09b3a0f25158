extern alias doozerd;

using System.Net;
using doozerd::Doozer.Silo;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.SystemTests.Embedded;

namespace Orleans.Doozer.SystemTests.Startup;

/// <summary>Arranges and observes the cases of one host.</summary>
/// <param name="host">The host.</param>
/// <param name="first">The name of the first case, which creates the cluster and its data.</param>
internal sealed class StartRunner(HostKind host, string first) : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-starts-").FullName;
    private readonly int[] _ports = HostedSilo.TakePorts(2);
    private string _cluster = "";
    private string _node = "";

    public void Dispose() => Directory.Delete(_root, recursive: true);

    public async Task<StartResult> RunAsync(StartCase each)
    {
        // The node of the first case keeps its port when it is the peer.
        var port = each.Peer == PeerKind.Member ? _ports[1] : _ports[0];
        var peers = each.Peer == PeerKind.None ? [] : _ports;
        var setup = new NodeSetup(port, Copy(each.From, each.Name), peers, each.StrayVariable, each.ReplacesDamaged);
        await ChangeAsync(each.Change, setup.Directory);
        await TestPorts.UntilFreeAsync(_ports.SelectMany(HostedSilo.PortsOf));
        await using var peer = await StartPeerAsync(each.Peer, each.Name);
        await using var node = StartedNode.Start(host, setup);
        var expected = each.ResultIn(host);
        await UntilExitOrAsync(node, () => node.HasServed
            || (expected.Outcome == StartResult.Waits && node.Log.Contains(expected.Log, StringComparison.Ordinal)));
        if (each.Peer == PeerKind.LateSuccessor)
        {
            await using var successor = await StartPeerAsync(PeerKind.Successor, each.Name);
            await UntilExitOrAsync(node, () => false);
        }

        var outcome = await node.FindExitAsync() ?? await ReadAsync(node, port);
        if (each.Name == first)
        {
            await WriteAsync();
        }

        return new(outcome, node.Log);
    }

    private static async Task UntilExitOrAsync(StartedNode node, Func<bool> holds)
    {
        var timeout = await Record.ExceptionAsync(
            () => Wait.UntilAsync(async () => holds() || await node.FindExitAsync() is not null, "the start has an outcome"));
        Assert.True(timeout is null, $"{timeout?.Message}: {node.Log}");
    }

    private static async Task<string> ReadAsync(StartedNode node, int port)
    {
        if (!node.HasServed)
        {
            return StartResult.Waits;
        }

        using var client = new NodeClient(new("127.0.0.1", port));
        string? value = null;
        await Wait.UntilAsync(
            async () =>
            {
                value = (await client.GetAsync("/file"))?.Value;
                return value is not null;
            },
            "the node answers a read");
        return value == "kept" ? StartResult.ServesData : StartResult.ServesNewStore;
    }

    private static string RegistersAt(params int[] ports) => NodeSetup.Join(ports, NodePorts.RegisterOffset);

    private async Task WriteAsync()
    {
        using var client = new NodeClient(new("127.0.0.1", _ports[0]), TestTimes.Hang);
        Assert.Equal(Outcome.Ok, (await client.SetAsync("/file", "kept")).Outcome);
        _node = (await client.StatusAsync())!.Node;
        using var register = new RegisterClient(TestTimes.Hang, TestTimes.Hang, TimeProvider.System);
        _cluster = ((WelcomeReply)await register.CallAsync(RegistersAt(_ports[0]), "", new HelloRequest(), default)).ClusterId;
    }

    private string Copy(string? from, string to)
    {
        var target = Directory.CreateDirectory(Path.Combine(_root, to)).FullName;
        foreach (var file in from is null ? [] : Directory.GetFiles(Path.Combine(_root, from)))
        {
            File.Copy(file, Path.Combine(target, Path.GetFileName(file)));
        }

        return target;
    }

    private async Task ChangeAsync(DiskChange change, string directory)
    {
        switch (change)
        {
            case DiskChange.Restore:
                var backup = Path.Combine(_root, "backup");
                var state = StateMachine.CreateGenesis(
                    [new(null, WriteKind.Set, "/file", "kept"u8.ToArray(), Revision.Missing)], new());
                var bytes = Backup.Encode(state.Current, Glob.Everything).SelectMany(chunk => chunk);
                await File.WriteAllBytesAsync(backup, [.. bytes]);
                await PrepareAsync("restore", backup, "-d", directory);
                break;
            case DiskChange.Recover:
                await PrepareAsync("recover", "--intact-prefix", "--yes", _node, "-d", directory);
                break;
            case DiskChange.Damage:
                await SelfReplacementTests.DamageAsync(directory);
                break;
            case DiskChange.JoinMarker:
                await File.WriteAllTextAsync(Path.Combine(directory, "must-join.txt"), "");
                break;
            case DiskChange.ReleasedMarker:
                await File.WriteAllTextAsync(Path.Combine(directory, "cluster-is-over.txt"), "This node is fenced.");
                break;
        }
    }

    private Task PrepareAsync(params string[] command)
    {
        string[] node = host == HostKind.Doozerd
            ? ["-l", NodeSetup.Join(_ports[..1]), "-a", NodeSetup.Join(_ports)]
            : ["--silo", RegistersAt(_ports[0]), "--silos", RegistersAt(_ports)];
        var settings = SiloCommandLine.Read(SiloCommandLine.Create().Parse([.. command, .. node]), TestSettings.Of());
        return DirectoryPreparation.RunAsync(settings, default);
    }

    private async Task<IAsyncDisposable?> StartPeerAsync(PeerKind kind, string name)
    {
        var address = new IPEndPoint(IPAddress.Loopback, _ports[1] + NodePorts.RegisterOffset);
        var id = NodeId.Parse("PEER");
        switch (kind)
        {
            case PeerKind.Member:
                var member = StartedNode.Start(host, new(_ports[0], Copy(first, $"peer of {name}"), []));
                await UntilExitOrAsync(member, () => member.HasServed);
                return member;
            case PeerKind.Successor:
                var cluster = ClusterIncarnation.Parse(_cluster).Recover(7).Text;
                var successor = new RegisterNode(new() { Self = id, ClusterId = cluster, ListenEndpoint = address });
                await successor.StartAsync();
                return successor;
            case PeerKind.Empty:
                var empty = new RegisterListener(address, Promise, NullLogger.Instance);
                empty.Start();
                return empty;
            default:
                return null;
        }

        Task<RegisterReply> Promise(string cluster, NodeId to, RegisterRequest request, CancellationToken cancellationToken)
        {
            var hello = (HelloRequest)request;
            return Task.FromResult<RegisterReply>(new WelcomeReply("", "local", id, 0, [new(hello.Node, hello.Address)], 0));
        }
    }
}
