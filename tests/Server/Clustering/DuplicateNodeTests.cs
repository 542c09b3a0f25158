using System.Net;
using System.Net.Sockets;
using static Orleans.Doozer.Clustering.Tests.Entries;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Tests a copied data directory, which gives two processes the same identity and would count one vote twice.</summary>
public sealed class DuplicateNodeTests
{
    [Fact]
    public async Task Start_CopyOfARunningAcceptor_IsRejectedAndTheRegisterContinues()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var copy = await CopyAsync(cluster, 1);

        var refusal = await Assert.ThrowsAsync<RegisterConfigurationException>(() => StartAsync(copy));

        Assert.Contains($"Node {cluster.Nodes[1].Self} is already running at {cluster.Nodes[1].Address}", refusal.Message,
            StringComparison.Ordinal);
        Assert.True((await cluster.Nodes[1].UpdateAsync(Bump)).Changed);
    }

    [Fact]
    public async Task Start_CopyPredatesTheOriginalsMove_LearnsTheNewAddressAndIsRejected()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var (copy, oldAddress) = (await CopyAsync(cluster, 1), IPEndPoint.Parse(cluster.Nodes[1].Address));
        await cluster.StopAsync(1);
        var moved = await cluster.StartNodeAsync(1, options => options.ListenEndpoint = RegisterCluster.NewAddress());
        await moved.AddAcceptorAsync(moved.Self, moved.Address);

        var refusal = await Assert.ThrowsAsync<RegisterConfigurationException>(() => StartAsync(copy, oldAddress));

        Assert.Contains(moved.Address, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_MovedAcceptorWhoseOldAddressIsReused_Succeeds()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var oldAddress = IPEndPoint.Parse(cluster.Nodes[2].Address);
        await cluster.StopAsync(2);
        await cluster.StartNodeAsync(3, options => options.ListenEndpoint = oldAddress);

        var moved = await cluster.StartNodeAsync(2, options => options.ListenEndpoint = RegisterCluster.NewAddress());

        Assert.True((await moved.UpdateAsync(Bump)).Changed);
    }

    [Fact]
    public async Task FindDouble_BothStartedWithoutContact_ReportsToTheOneAtTheUnregisteredAddress()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var copy = await CopyAsync(cluster, 1);
        await cluster.StopAsync(1);
        await using var second = await StartAsync(copy);
        var first = await cluster.StartNodeAsync(1);

        Assert.Equal(first.Address, await second.FindDoubleAsync());
        Assert.Null(await first.FindDoubleAsync());
        Assert.Null(await cluster.Nodes[0].FindDoubleAsync());
    }

    [Fact]
    public async Task InitializeMembershipTable_NodeAliveAtAnotherEndpoint_IsRefusedAndItsRowKept()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        using var listening = new TcpListener(IPAddress.Loopback, 0);
        listening.Start();
        var entry = await InsertAsync(cluster, "NODE0", ((IPEndPoint)listening.LocalEndpoint).Port);
        var time = new SteppedTime();
        using var table = new DoozerMembershipTable(
            cluster.Nodes[0], new SiloIdentity("NODE0", Address()), RegisterTimeouts.LongProbes, time: time);
        var starting = table.InitializeMembershipTableAsync(true, default);
        var nextCheck = await time.UntilSleepingAsync();

        await cluster.Nodes[0].NoteAliveAsync(entry.SiloAddress.ToParsableString(), nextCheck.UtcTicks);

        var refusal = await Assert.ThrowsAsync<RegisterConfigurationException>(() => time.RunAsync(starting));
        Assert.Contains("NODE0 is already running", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(SiloStatus.Active, Assert.Single((await table.ReadAllAsync(default)).Members).Item1.Status);
    }

    [Fact]
    public async Task InitializeMembershipTable_NodeMovedAndAnotherListensAtItsOldEndpoint_Succeeds()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        using var listening = new TcpListener(IPAddress.Loopback, 0);
        listening.Start();
        await InsertAsync(cluster, "NODE0", ((IPEndPoint)listening.LocalEndpoint).Port);

        var time = new SteppedTime();
        using var table = new DoozerMembershipTable(
            cluster.Nodes[0], new SiloIdentity("NODE0", Address()), RegisterTimeouts.LongProbes, time: time);
        await time.RunAsync(table.InitializeMembershipTableAsync(true, default));

        Assert.Equal(SiloStatus.Dead, Assert.Single((await table.ReadAllAsync(default)).Members).Item1.Status);
    }

    private static async Task<MembershipEntry> InsertAsync(RegisterCluster cluster, string name, int port)
    {
        using var table = new DoozerMembershipTable(cluster.Nodes[0]);
        var entry = Entry(name, port);
        entry.Status = SiloStatus.Active;
        Assert.True(await table.InsertRowAsync(entry, (await table.ReadAllAsync(default)).Version.Next(), default));
        return entry;
    }

    /// <summary>Copies a node's data, as cp -r would.</summary>
    private static async Task<MemoryRegisterStorage> CopyAsync(RegisterCluster cluster, int index)
    {
        var copy = new MemoryRegisterStorage();
        await copy.SaveAsync(cluster.Storage(index).Load()!, default);
        return copy;
    }

    private static async Task<RegisterNode> StartAsync(
        MemoryRegisterStorage storage, IPEndPoint? listen = null)
    {
        var node = new RegisterNode(new RegisterNodeOptions
        {
            Self = storage.Load()!.Node,
            Storage = storage,
            ClusterName = "test",
            ListenEndpoint = listen ?? IPEndPoint.Parse("127.0.0.1:0"),
        }.WithLongTimeouts());
        await node.StartAsync();
        return node;
    }

    private static RegisterState Bump(RegisterState state) => state with { TableVersion = state.TableVersion + 1 };
}
