using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests nodes with scarce resources.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class SmallMachineTests
{
    private const string HeapLimit = "DOTNET_GCHeapHardLimit";
    internal const string FullLine = "Free disk space; the node resumes automatically\n";

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Doozerd_MuchMoreIsWrittenThanItHasMemory_KeepsServingAndRestarts() => WriteAndRestartAsync(firstHeapMiB: 160);

    /// <summary>With 4 GiB, the first process keeps all writes in its log, which then exceeds the memory of the second.</summary>
    [Fact]
    public Task Doozerd_LogIsLargerThanItsMemory_Restarts() => WriteAndRestartAsync(firstHeapMiB: 4096);

    [SkippableTheory]
    [InlineData("prlimit --nofile=64", "may have 64 files and connections open")]
    [InlineData("prlimit --as=4000000000", "3814 MiB of virtual memory", "reserves 4500", "'ulimit -v unlimited'")]
    [InlineData("env DOTNET_GCHeapHardLimit=0x1800000", "may use 24 MiB of memory")]
    [InlineData("env DOTNET_GCTotalPhysicalMemory=4800000", "less than 80 MiB of memory")]
    public async Task Doozerd_InsufficientResourcesToStart_NamesTheResource(string limited, params string[] facts)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "prlimit needs Linux");
        await using var cluster = new DoozerdCluster(ClusterPlan.OnLoopback(1));
        await using var node = new DoozerdProcess(TestPorts.TakeForDoozerd(1)[0], null, cluster.Root) { Wrapper = limited.Split(' ') };

        node.Start();

        Assert.Equal(1, await node.EndAsync());
        var complaint = Assert.Single(node.Log.Split('\n'), line => line.StartsWith("doozerd: ", StringComparison.Ordinal));
        Assert.All(facts, fact => Assert.Contains(fact, complaint, StringComparison.Ordinal));
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Program_OpenSslIsMissing_NamesThePackage(bool isServer)
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "hiding a library needs root on Linux");
        const string Hide = "for file in /usr/lib/*/libssl.so*; do mount --bind /dev/null $file; done; exec \"$@\"";
        string[] command = isServer ? [Programs.Doozerd, "--dump"] : [Programs.Doozer, "secret"];

        var result = await Programs.RunAsync("unshare", ["--mount", "sh", "-c", Hide, "sh", .. command]);

        Assert.Equal(isServer ? 1 : 2, result.ExitCode);
        Assert.Contains("install the package libssl3", result.Error, StringComparison.Ordinal);
    }

    /// <summary>Idle unauthenticated clients gradually take all available connections.</summary>
    [SkippableFact]
    public async Task Doozerd_ConnectionsExceedTheFileDescriptorLimit_KeepsServing()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "prlimit needs Linux");
        await using var cluster = new DoozerdCluster(ClusterPlan.OnLoopback(1));
        await using var node = new DoozerdProcess(TestPorts.TakeForDoozerd(1)[0], null, cluster.Root) { Wrapper = ["prlimit", "--nofile=500"] };
        await node.StartAsync();
        var strangers = new List<TcpClient>();
        try
        {
            foreach (var port in new[] { node.Port, node.Port + 15_000 })
            {
                for (var i = 0; i < 600; i++)
                {
                    var stranger = new TcpClient();
                    strangers.Add(stranger);
                    await stranger.ConnectAsync(IPAddress.Loopback, port);
                }

                await using var doozer = DoozerClient.Connect(node.Uri);
                Assert.True((await doozer.SetAsync("/f", "x", Revision.Clobber)).Value > 0);
            }
        }
        finally
        {
            strangers.ForEach(stranger => stranger.Dispose());
        }
    }

    /// <summary>All clients share one address, and the hard limit of open files allows exactly their number.</summary>
    [SkippableFact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Doozerd_FiveThousandClientsHaveTheSecret_ServesThemAndRejectsTheNextWithAReason()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "prlimit needs Linux");
        const int Clients = 5000;
        var (secret, port) = (ClusterSecret.Create(), TestPorts.TakeForDoozerd(1)[0]);
        var identity = ClusterIdentity.FromSecret(secret);
        await using var node = new DoozerdProcess("127.0.0.1", port, ["-l", $"127.0.0.1:{port}", "-w", "false", "--memory"])
        {
            Wrapper = ["prlimit", $"--nofile=1024:{360 + (3 * Clients)}"],
        };
        node.Environment["DOOZER_SECRET"] = secret;
        await node.StartAsync();
        var clients = new WireConnection[Clients];
        try
        {
            await Parallel.ForAsync(0, Clients, async (i, stop) => clients[i] = await WireConnection.OpenAsync(node.Address, stop, identity));

            await Parallel.ForEachAsync(clients, async (client, stop) => Assert.Empty((await client.CallAsync(new() { Verb = DoozerVerb.Get, Path = "/f" }, stop)).ErrDetail));
            using var late = await WireConnection.OpenAsync(node.Address, CancellationToken.None, identity);
            Assert.Matches(
                $"^limit exceeded: .* {Clients} connections.*another node.*open-file limit",
                (await late.CallAsync(new() { Verb = DoozerVerb.Get, Path = "/f" }, CancellationToken.None)).ErrDetail);
            Assert.All(clients, client => Assert.True(client.IsOpen));
        }
        finally
        {
            Array.ForEach(clients, client => client?.Dispose());
        }
    }

    [SkippableFact]
    public async Task ThreeNodes_DiskFillsUpAndIsFreed_ServeReadsAndRecoverAutomatically()
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a small disk needs root on Linux");
        await using var cluster = new DoozerdCluster(ClusterPlan.OnLoopback(3));
        Skip.IfNot((await Programs.RunAsync("mount", ["-t", "tmpfs", "-o", "size=60m", "tmpfs", cluster.Root])).ExitCode == 0, "mounting is not permitted here");
        try
        {
            await cluster.StartNodesAsync();
            await using var doozer = DoozerClient.Connect(cluster.Uri, new DoozerClientOptions { RequestTimeout = TimeSpan.FromSeconds(5) });
            var written = await doozer.SetAsync("/f", "before", Revision.Clobber);
            var filler = Path.Combine(cluster.Root, "filler");
            await Programs.RunAsync("dd", ["if=/dev/zero", $"of={filler}", "bs=1M"]);
            await Wait.UntilAsync(() => Task.FromResult(cluster.Nodes.All(node => node.Log.Contains(FullLine, StringComparison.Ordinal))), "all nodes report the full disk");

            await Assert.ThrowsAnyAsync<DoozerException>(() => doozer.SetAsync("/g", "while it is full", Revision.Clobber));
            Assert.Equal(written, (await doozer.GetAsync("/f"))!.Revision);

            File.Delete(filler);
            await Wait.UntilAsync(async () => await TrySetAsync(doozer, "/h"), "writes resume");
            Assert.All(cluster.Nodes, node => Assert.True(node.IsRunning));
        }
        finally
        {
            foreach (var node in cluster.Nodes.Where(node => node.IsRunning))
            {
                await node.KillAsync();
            }

            await Programs.RunAsync("umount", [cluster.Root]);
        }
    }

    private static async Task WriteAndRestartAsync(long firstHeapMiB)
    {
        await using var cluster = new DoozerdCluster(ClusterPlan.OnLoopback(1));
        var node = cluster.Nodes[0];
        node.Environment[HeapLimit] = $"0x{firstHeapMiB << 20:X}";
        await node.StartAsync();
        await using var doozer = DoozerClient.Connect(cluster.Uri);
        var value = new byte[1_000_000];
        var random = new Random(1);
        for (var i = 0; i < 250; i++)
        {
            random.NextBytes(value);
            await doozer.SetAsync($"/big/{i % 5}", value, Revision.Clobber);
        }

        await node.KillAsync();
        node.Environment[HeapLimit] = "0xA000000";    // 160 MiB
        var dump = await Programs.RunAsync(Programs.Doozerd, ["-d", cluster.DataOf(0), "--dump"], environment: node.Environment);
        await node.StartAsync();

        Assert.True(dump.ExitCode == 0 && dump.Output.Contains("/big/4", StringComparison.Ordinal), dump.Error);
        Assert.Equal(value, (await doozer.GetAsync("/big/4"))!.Value.ToArray());
    }

    private static async Task<bool> TrySetAsync(DoozerClient doozer, string path)
    {
        try
        {
            await doozer.SetAsync(path, "x", Revision.Clobber);
            return true;
        }
        catch (DoozerException)
        {
            return false;
        }
    }
}
