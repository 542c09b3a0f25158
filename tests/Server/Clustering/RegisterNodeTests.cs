using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Tests register nodes over loopback TCP: joining, acceptor changes, and input from foreign peers.</summary>
public sealed class RegisterNodeTests
{
    [Fact]
    public async Task SetAcceptors_GrowThenShrinkToOthers_ReconfiguresInStepsAndKeepsTheValue()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var all = new List<RegisterNode> { cluster.Nodes[0] };
        for (var i = 1; i < 5; i++)
        {
            all.Add(await cluster.StartNodeAsync(i));
        }

        await all[0].UpdateAsync(Bump);
        await all[0].SetAcceptorsAsync([.. all.Select(node => (node.Self, node.Address))]);
        await all[4].SetAcceptorsAsync([.. all.Skip(2).Select(node => (node.Self, node.Address))]);
        await cluster.StopAsync(0);
        await cluster.StopAsync(1);

        var state = await all[3].ReadAsync();
        Assert.Equal(1, state.TableVersion);
        Assert.Equal(all.Skip(2).Select(node => node.Self), state.Acceptors.Select(peer => peer.Node));
        Assert.Equal(6, state.AcceptorsVersion);
    }

    [Fact]
    public async Task RemoveAcceptor_LastOne_IsRefused()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var node = cluster.Nodes[0];

        await node.RemoveAcceptorAsync(NodeId.Parse("NOBODY"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => node.RemoveAcceptorAsync(node.Self));
        await Assert.ThrowsAsync<InvalidOperationException>(() => node.SetAcceptorsAsync([]));

        Assert.Single((await node.ReadAsync()).Acceptors);
    }

    [Fact]
    public async Task AddAcceptor_NoNodeOrWrongNodeAtTheAddress_IsRejectedAndTheRegisterContinues()
    {
        await using var cluster = await RegisterCluster.StartAsync(2);
        await cluster.StopAsync(0);
        var node = await cluster.StartNodeAsync(0, RegisterTimeouts.UseShortTimeouts);

        var closed = $"{RegisterCluster.NewAddress()}";
        await Assert.ThrowsAsync<RegisterUnavailableException>(() => node.AddAcceptorAsync(NodeId.Parse("NEW"), closed));
        await Assert.ThrowsAsync<RegisterUnavailableException>(() => node.AddAcceptorAsync(NodeId.Parse("NEW"), cluster.Nodes[1].Address));

        Assert.Equal(2, (await cluster.Nodes[1].ReadAsync()).Acceptors.Length);
    }

    [Fact]
    public async Task Restart_AllNodesInAnyOrder_KeepsTheValueAndNeedsAMajority()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        await cluster.Nodes[1].UpdateAsync(Bump);
        for (var i = 0; i < 3; i++)
        {
            await cluster.StopAsync(i);
        }

        var alone = await cluster.StartNodeAsync(2, RegisterTimeouts.UseShortTimeouts);
        await Assert.ThrowsAsync<RegisterUnavailableException>(() => alone.ReadAsync());
        var second = await cluster.StartNodeAsync(1);

        Assert.Equal(1, (await second.ReadAsync()).TableVersion);
        Assert.True((await second.UpdateAsync(Bump)).Changed);
    }

    /// <summary>Every responding node reports the same result, including a new node about its own address.</summary>
    [Fact]
    public async Task SurveyAcceptors_OneDiskReplacedAndOneNodeUnreachable_DistinguishesThem()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var (here, replaced, silent) = (cluster.Nodes[0].Address, cluster.Nodes[1].Address, cluster.Nodes[2].Address);
        await cluster.StopAsync(1);
        await cluster.StopAsync(2);
        var empty = await cluster.StartNodeAsync(3, options => options.ListenEndpoint = IPEndPoint.Parse(replaced));

        foreach (var node in (RegisterNode[])[cluster.Nodes[0], empty])
        {
            var turnout = await node.Peers.SurveyAcceptorsAsync(default);
            Assert.Equal((here, replaced, silent), (Assert.Single(turnout.Reachable), Assert.Single(turnout.Replaced), Assert.Single(turnout.Unreachable)));
            Assert.False(node.Peers.IsUnresponsive(cluster.Nodes[0].Self));
            Assert.True(node.Peers.IsUnresponsive(NodeId.Parse("NODE2")));
        }
    }

    /// <summary>The operator is advised to recover from this node, and so needs its current address.</summary>
    [Fact]
    public async Task SurveyAcceptors_OnlySurvivorHasMoved_ReportsItsNewAddress()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        foreach (var index in (int[])[0, 1, 2])
        {
            await cluster.StopAsync(index);
        }

        var moved = await cluster.StartNodeAsync(0, options => options.ListenEndpoint = RegisterCluster.NewAddress());

        Assert.Equal(moved.Address, Assert.Single((await moved.Peers.SurveyAcceptorsAsync(default)).Reachable));
    }

    /// <summary>The mismatch looks like an unreachable node, but no restart fixes it.</summary>
    [Fact]
    public async Task GetRejectionReason_OnlyOneNodeHasASecret_ReportsItOnBothNodes()
    {
        await using var cluster = await RegisterCluster.StartAsync(2);
        await cluster.StopAsync(1);
        var (open, locked) = (cluster.Nodes[0], await cluster.StartNodeAsync(1, options => options.Identity = ClusterIdentity.FromSecret(ClusterSecret.Create())));

        Assert.Equal(open.Address, Assert.Single((await locked.Peers.SurveyAcceptorsAsync(default)).Unreachable));
        Assert.Equal(locked.Address, Assert.Single((await open.Peers.SurveyAcceptorsAsync(default)).Unreachable));

        Assert.StartsWith("it does not encrypt", locked.Peers.GetRejectionReason(open.Address), StringComparison.Ordinal);
        Assert.Equal(Handshake.Wanted, open.Peers.GetRejectionReason(locked.Address));
    }

    /// <summary>The node was started with an empty disk and without the node list.</summary>
    [Fact]
    public async Task OtherClusterAt_NodeBootstrappedItsOwnCluster_ReportsItUntilTheNodeRejoins()
    {
        await using var cluster = await RegisterCluster.StartAsync(2);
        await cluster.StopAsync(1);
        var stranger = await cluster.StartNodeAsync(1, options =>
        {
            (options.Storage, options.ClusterId) = (new MemoryRegisterStorage(), "other");
            options.Attach.Clear();
        });
        var address = stranger.Address;

        Assert.Equal(address, Assert.Single((await cluster.Nodes[0].Peers.SurveyAcceptorsAsync(default)).Unreachable));
        Assert.Equal("other", cluster.Nodes[0].Peers.OtherClusterAt(address));

        await cluster.StopAsync(1);
        await cluster.StartNodeAsync(1);
        await cluster.Nodes[0].Peers.SurveyAcceptorsAsync(default);
        Assert.Null(cluster.Nodes[0].Peers.OtherClusterAt(address));
    }

    [Fact]
    public async Task Restart_AtAnotherAddress_IsFoundAgainOnceItsAddressIsCorrected()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        await cluster.StopAsync(2);
        var moved = await cluster.StartNodeAsync(2, options => options.ListenEndpoint = RegisterCluster.NewAddress());

        await moved.AddAcceptorAsync(moved.Self, moved.Address);
        await cluster.StopAsync(1);

        var state = await cluster.Nodes[0].ReadAsync();
        Assert.Equal(moved.Address, state.Acceptors.Single(peer => peer.Node == moved.Self).Address);
    }

    [Fact]
    public async Task Start_EmptiedNodeWithAttach_JoinsWithoutBootstrapping()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var joiner = await cluster.StartNodeAsync(1, options => options.ClusterId = null);

        Assert.Equal(cluster.ClusterId, joiner.ClusterId);
        Assert.Equal(cluster.Nodes[0].Self, Assert.Single(joiner.Acceptors).Node);
        Assert.True((await joiner.UpdateAsync(Bump)).Changed);
    }

    [Fact]
    public async Task Start_AttachBeforeTheClusterIsUp_WaitsForIt()
    {
        await using var cluster = new RegisterCluster();
        var address = RegisterCluster.NewAddress();
        var joining = cluster.StartNodeAsync(1, options => options.Attach.Add(address.ToString()));
        Assert.False(joining.IsCompleted);

        await cluster.StartNodeAsync(0, options => options.ListenEndpoint = address);

        Assert.Equal(cluster.ClusterId, (await joining.WaitAsync(TestTimes.Hang)).ClusterId);
    }

    [Fact]
    public async Task Start_MismatchedSettings_AreRejectedWithAMessage()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        await using var other = await RegisterCluster.StartAsync(1);
        await cluster.StartNodeAsync(1);
        await cluster.StopAsync(1);

        foreach (var wrong in new Action<RegisterNodeOptions>[]
        {
            options => options.ClusterId = "another",
            options => options.ClusterName = "another",
            options => options.Self = NodeId.Parse("ANOTHER"),
            options => { options.Storage = new MemoryRegisterStorage(); options.Attach.Clear(); },
            options => { options.Storage = new MemoryRegisterStorage(); options.ClusterId = "another"; },
            options => { options.Storage = new MemoryRegisterStorage(); options.ClusterName = "another"; },
            options => options.ListenEndpoint = IPEndPoint.Parse(cluster.Nodes[0].Address),
            options => options.ListenEndpoint = null,
            options => options.ListenEndpoint = new IPEndPoint(IPAddress.Any, 1),
            options => options.Attach.Add("nonsense"),
            options => options.AdvertisedAddress = "nonsense",
            options => options.Self = NodeId.None,
            options => options.ClusterName = " ",
            options => options.OperationTimeout = TimeSpan.Zero,
        })
        {
            var refusal = await Assert.ThrowsAsync<RegisterConfigurationException>(() => cluster.StartNodeAsync(1, wrong));
            Assert.EndsWith(".", refusal.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Requests_OfAnotherCluster_AreRejectedWithAReason()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        using var client = new RegisterClient(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1), TimeProvider.System);
        var ballot = new Ballot(99, NodeId.Parse("X"));

        foreach (var request in new RegisterRequest[] { new PrepareRequest(ballot), new QueryRequest(1), new HeartbeatRequest([]), new ReadRequest() })
        {
            var reply = await client.CallAsync(cluster.Nodes[0].Address, "another", request, default);
            Assert.Contains(cluster.ClusterId, Assert.IsType<RejectedReply>(reply).Reason, StringComparison.Ordinal);
        }

        var welcome = Assert.IsType<WelcomeReply>(await client.CallAsync(cluster.Nodes[0].Address, "another", new HelloRequest(), default));
        Assert.Equal((cluster.ClusterId, "test"), (welcome.ClusterId, welcome.ClusterName));
    }

    [Fact]
    public async Task Listener_GarbageHugeLengthsAndHalfOpenPeers_StillServesOthers()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var address = IPEndPoint.Parse(cluster.Nodes[0].Address);
        var garbage = new byte[300];
        new Random(1).NextBytes(garbage);
        var silent = new List<TcpClient>();
        foreach (var (length, body) in new[] { (int.MaxValue, garbage), (-1, garbage), (0, []), (garbage.Length, garbage), (FrameStream.MaxFrameBytes, garbage) })
        {
            var bytes = new byte[4 + body.Length];
            BinaryPrimitives.WriteInt32LittleEndian(bytes, length);
            body.CopyTo(bytes, 4);
            var client = new TcpClient();
            silent.Add(client);
            await client.ConnectAsync(address);
            await client.GetStream().WriteAsync(bytes);

            // The listener reports the error and closes the connection. It also soon closes one whose frame stays incomplete.
            await ReadToEndAsync(client).WaitAsync(TestTimes.Hang);
        }

        for (var i = 0; i < 50; i++)
        {
            var client = new TcpClient();
            silent.Add(client);
            await client.ConnectAsync(address);
        }

        var node = await cluster.StartNodeAsync(1);
        Assert.True((await node.UpdateAsync(Bump)).Changed);
        silent.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task Read_AcceptorThatConnectsButNeverAnswers_ContinuesWithTheOthers()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var address = IPEndPoint.Parse(cluster.Nodes[2].Address);
        await cluster.StopAsync(2);
        using var mute = new TcpListener(address);
        mute.Start();

        // The call timeout equals the operation timeout, so an operation that waits for the silent acceptor fails.
        for (var i = 0; i < 10; i++)
        {
            Assert.True((await cluster.Nodes[0].UpdateAsync(Bump)).Changed);
        }

        Assert.Equal(10, (await cluster.Nodes[1].ReadAsync()).TableVersion);
    }

    [Fact]
    public async Task Update_StorageFails_DoesNotVoteAndRecovers()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var disk = new FailingStorage();
        var node = await cluster.StartNodeAsync(1, options => options.Storage = disk);
        await cluster.Nodes[0].AddAcceptorAsync(node.Self, node.Address);
        var asking = await cluster.StartNodeAsync(2, RegisterTimeouts.UseShortTimeouts);

        disk.Fails = true;
        await Assert.ThrowsAsync<RegisterUnavailableException>(() => asking.UpdateAsync(Bump));
        disk.Fails = false;

        Assert.True((await cluster.Nodes[0].UpdateAsync(Bump)).Changed);
    }

    /// <summary>On a full disk, a save blocks until space is available.</summary>
    [Fact]
    public async Task DisposeAsync_SavingAVoteForAnotherNodeHangs_StillCompletes()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var disk = new FailingStorage();
        var node = await cluster.StartNodeAsync(1, options =>
        {
            RegisterTimeouts.UseShortTimeouts(options);
            options.Storage = disk;
        });
        await cluster.Nodes[0].AddAcceptorAsync(node.Self, node.Address);
        disk.Stuck = new();
        var update = cluster.Nodes[0].UpdateAsync(Bump);
        await disk.Stuck.Task.WaitAsync(TestTimes.Hang);

        await cluster.StopAsync(1).WaitAsync(TestTimes.Hang);

        await cluster.StopAsync(0);
        await Assert.ThrowsAsync<RegisterUnavailableException>(() => update);
    }

    private static RegisterState Bump(RegisterState state) => state with { TableVersion = state.TableVersion + 1 };

    private static async Task ReadToEndAsync(TcpClient client)
    {
        try
        {
            await client.GetStream().CopyToAsync(Stream.Null);
        }
        catch (IOException)
        {
            // The connection was reset instead of closed, because bytes were left unread.
        }
    }

    private sealed class FailingStorage : IRegisterStorage
    {
        private readonly MemoryRegisterStorage _inner = new();

        public bool Fails { get; set; }

        /// <summary>Gets or sets a signal that the next save completes before it hangs forever.</summary>
        public TaskCompletionSource? Stuck { get; set; }

        public RegisterVotes? Load() => _inner.Load();

        public Task SaveAsync(RegisterVotes votes, CancellationToken cancellationToken)
        {
            Stuck?.TrySetResult();
            return Stuck is not null ? new TaskCompletionSource().Task
                : Fails ? Task.FromException(new IOException("the disk is full")) : _inner.SaveAsync(votes, cancellationToken);
        }
    }

    /// <summary>Models a rolling deployment of silos that keep their votes in memory: each returns with a new identity.</summary>
    [Fact]
    public async Task LeaveAsync_OneNodeAtATime_HandsOverItsVoteAndKeepsTheValue()
    {
        var silos = Enumerable.Range(0, 3).Select(_ => RegisterCluster.NewAddress()).ToList();
        await using var cluster = new RegisterCluster();
        for (var silo = 0; silo < 3; silo++)
        {
            await StartAsync(silo);
        }

        await cluster.Nodes[0].SetAcceptorsAsync([.. cluster.Nodes.Values.Select(node => (node.Self, node.Address))]);
        await cluster.Nodes[0].UpdateAsync(state => state with { TableVersion = 1 });
        for (var old = 0; old < 3; old++)
        {
            await cluster.Nodes[old].AcceptorSet.LeaveAsync(default);
            await cluster.StopAsync(old);
            await StartAsync(old + 3);
        }

        var left = await cluster.Nodes[5].ReadAsync();

        Assert.Equal(1, left.TableVersion);
        Assert.Equal(["NODE3", "NODE4"], left.Acceptors.Select(peer => peer.Node.Value));

        Task StartAsync(int node) => cluster.StartNodeAsync(node, options =>
        {
            options.ListenEndpoint = silos[node % 3];
            foreach (var silo in node == 0 ? [] : silos)
            {
                options.Attach.Add(silo.ToString());
            }
        });
    }
}
