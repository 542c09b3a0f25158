using System.Diagnostics;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests doozer lock and doozer elect with killed processes and together with a .NET client.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class LockTests(SharedNode shared)
{
    [UnixFact("sh")]
    public async Task Lock_HolderIsKilled_GoesToTheNextWaiterWithAHigherToken()
    {
        var cluster = await shared.StartAsync();
        using var holder = Start(cluster, "killed", lease: "4s");
        var token = await ReadTokenAsync(holder);
        using var next = Start(cluster, "killed");
        await WaitForQueueAsync(cluster, "killed", 2);

        holder.Kill();

        Assert.True(await ReadTokenAsync(next) > token);
        next.StandardInput.Close();
        await next.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(0, next.ExitCode);
        await WaitForQueueAsync(cluster, "killed", 0);
    }

    [UnixFact("sh")]
    public async Task Lock_CliAndDotNet_ExcludeEachOther()
    {
        var cluster = await shared.StartAsync();
        await using var doozer = DoozerClient.Connect(cluster.Uri);

        using var program = Start(cluster, "a name");
        await ReadTokenAsync(program);
        Assert.Null(await doozer.TryAcquireLockAsync("a name", TimeSpan.Zero));
        var waiting = doozer.AcquireLockAsync("a name");
        await WaitForQueueAsync(cluster, "a name", 2);
        program.StandardInput.Close();
        await using (await waiting.WaitAsync(TimeSpan.FromSeconds(60)))
        {
            var refused = await Programs.RunAsync(Programs.Doozer, ["lock", "-t", "0", "a name", "--", "true"], uri: cluster.Uri);
            Assert.Equal(124, refused.ExitCode);
        }

        await using (await doozer.AcquireLockAsync(LockTarget.Shared("a name")))
        {
            var refused = await Programs.RunAsync(Programs.Doozer, ["lock", "-t", "0", "a name", "--", "true"], uri: cluster.Uri);
            Assert.Equal(124, refused.ExitCode);
            Assert.Contains("shares", (await Programs.RunAsync(Programs.Doozer, ["locks"], uri: cluster.Uri)).Output, StringComparison.Ordinal);
        }

        Assert.Equal(0, (await Programs.RunAsync(Programs.Doozer, ["lock", "-t", "0", "a name", "--", "true"], uri: cluster.Uri)).ExitCode);
    }

    [UnixFact("sh")]
    public async Task Election_CliAndDotNet_AgreeOnOneLeader()
    {
        var cluster = await shared.StartAsync();
        await using var doozer = DoozerClient.Connect(cluster.Uri);
        string[] campaign = ["elect", "-t", "0", "a name", "--value", "program", "--", "cat"];
        await using (await doozer.CampaignAsync("a name", "dotnet"u8.ToArray()))
        {
            Assert.Equal("dotnet\n", (await Programs.RunAsync(Programs.Doozer, ["leader", "a name"], uri: cluster.Uri)).Output);
            Assert.Equal(124, (await Programs.RunAsync(Programs.Doozer, campaign, uri: cluster.Uri)).ExitCode);
        }

        using var program = Programs.Start(Programs.Doozer, campaign, Path.GetTempPath(), cluster.Uri);
        var leaders = new List<string?>();
        await foreach (var leader in doozer.WatchLeaderAsync("a name"))
        {
            leaders.Add(leader?.Text);
            if (leaders[^1] == "program")
            {
                program.StandardInput.Close();
            }
            else if (leaders.Contains("program"))
            {
                break;
            }
        }

        Assert.Equal(["program", null], leaders.TakeLast(2));
        await program.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(0, program.ExitCode);
    }

    /// <summary>Starts a process that prints its fencing token and holds the lock until its input closes.</summary>
    private static Process Start(DoozerdCluster cluster, string name, string lease = "60s") => Programs.Start(
        Programs.Doozer, ["lock", "--lease", lease, name, "--", "sh", "-c", "echo $DOOZER_LOCK_TOKEN; exec cat"], Path.GetTempPath(), cluster.Uri);

    private static async Task<long> ReadTokenAsync(Process process) =>
        long.Parse((await process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(60)))!);

    private static Task<TimeSpan> WaitForQueueAsync(DoozerdCluster cluster, string name, int length) => Wait.UntilAsync(
        async () => (await Programs.RunAsync(Programs.Doozer, ["locks"], uri: cluster.Uri)).Output.Split('\n')
            .Count(line => line.StartsWith(name, StringComparison.Ordinal)) == length,
        $"the lock's queue has {length} entries");
}
