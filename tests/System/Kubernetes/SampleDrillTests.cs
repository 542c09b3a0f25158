using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Follows the Kubernetes pages with the sample's files. Each scenario has a real control plane of its own.</summary>
[Collection(nameof(ControlPlane))]
[Trait(Tier.Name, Tier.Scheduled)]
[Trait("Kubernetes", "silos")]
public sealed class SampleDrillTests(ITestOutputHelper output)
{
    private const string Runbook = "silo/kubernetes/runbook orders";
    private static readonly string Page = Deployment.Silos.Page;

    [SkippableFact]
    public Task Rollout_OverTheReleasedFiles_FailsNoStoreCallAndLosesNoOrder() => RunAsync(async cluster =>
    {
        await Rollouts.InstallReleasedAsync(cluster);
        await WithOrdersAsync(cluster, () => Rollouts.RollOutAsync(cluster, voters: 3));

        var processes = cluster.ListProcesses();
        await cluster.Operator.PasteAsync(Operator.Block("Update", Page));
        Assert.Equal(processes, cluster.ListProcesses());
        await RequireProbesAsync(cluster);
    });

    [SkippableFact]
    public Task Pods_ScaledKilledAndAllDeleted_LoseNoOrder() => RunAsync(async cluster =>
    {
        var person = cluster.Operator;
        await cluster.InstallAsync();
        await WithOrdersAsync(
            cluster,
            () => person.PasteAsync(Operator.Block("Scale", Page)),
            () => person.KubectlAsync("scale deployment routing --replicas=1"),
            () => person.PasteAsync("kill -9 $(cat storage-0.pid) && silo/kubernetes/runbook orders status --wait"),
            () => person.KubectlAsync("delete pods --all"));
    });

    [SkippableFact]
    public Task Maintenance_FailedAndRepeated_RestartsNoPod() => RunAsync(async cluster =>
    {
        await Maintenance.RunAsync(cluster);
        await RequireClientOrderAsync(cluster, 1);

        var data = Path.Combine(await cluster.FindVolumeAsync("data-storage-0"), "doozer");
        var copy = Directory.CreateDirectory(Path.Combine(data, "damaged-copy")).FullName;
        var deletion = Operator.Blocks("Delete the damaged copy", "disk-damage.md")[^1];
        await cluster.Operator.PasteAsync(deletion);
        await cluster.Operator.FailAsync(deletion, "no damaged copy");
        Assert.False(Directory.Exists(copy));
        Assert.True(File.Exists(Path.Combine(data, "journal.db")));
    });

    [SkippableFact]
    public Task Restore_FailedInterruptedAndRepeated_BringsBackStatesAndReminders() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        await BackUpUnreportedOrderAsync(cluster);

        await Backups.RestoreAsync(cluster);

        // Nothing has called this shop since the restore, so only its restored reminder can report the order.
        await Wait.UntilAsync(
            async () => (await cluster.RunClientAsync(Programs.Doozer, "get", "/orders/north")).Output.Trim() == "1",
            "the reminder has reported the order", TimeSpan.FromMinutes(2), cluster.Stop);
        await RequireClientOrderAsync(cluster, 2);
    });

    [SkippableFact]
    public Task Restore_RolledBackAfterAReplacement_ServesThePreviousData() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        await Backups.TakeAsync(cluster);
        await RequireClientOrderAsync(cluster, 1);
        await Backups.RestoreAndRollBackAsync(cluster);
        await RequireClientOrderAsync(cluster, 2);
    });

    [SkippableFact]
    public Task Machines_OneDies_LosesNoWrite() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        await Losses.LoseOneAsync(cluster);
    });

    [SkippableFact]
    public Task Machines_TwoDie_LoseNoOrder() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        await RequireClientOrderAsync(cluster, 1);
        await cluster.Writes.DuringAsync(Task.CompletedTask);
        await Losses.LoseTwoAsync(cluster);
        await RequireClientOrderAsync(cluster, 2);
    });

    [SkippableFact]
    public Task Volumes_ServedBySilosAndDoozerdInTurn_KeepAllData() => RunAsync(async cluster =>
    {
        var person = cluster.Operator;
        var steps = Operator.Blocks("Serve the volumes without the application", Page);
        await cluster.InstallAsync();
        await RequireClientOrderAsync(cluster, 1);
        await cluster.DetachAsync(2);
        await person.FailAsync(steps[0], "has not mounted");
        await cluster.SetAttachableAsync(2, isAttachable: true);
        await person.PasteAsync($"{Runbook} status --wait");

        await person.InterruptAsync(steps[0], "storage scaled");
        await person.PasteAsync(steps[0]);
        await person.FailAsync(Operator.Block("Update", Page), "needs a full stop");
        Assert.Equal(["doozerd", "doozerd", "doozerd"], cluster.Kubelet.Pods.Select(pod => pod.Container.Command[0]));
        Assert.Contains("\"Orders\":1", await cluster.DoozerAsync("grain", "shop/north"), StringComparison.Ordinal);
        await cluster.DoozerAsync("put", "/repaired", "yes");
        await RequireProbesAsync(cluster);

        await person.PasteAsync(steps[1]);
        var processes = cluster.ListProcesses();
        await person.PasteAsync(steps[1]);
        Assert.Equal(processes, cluster.ListProcesses());
        Assert.Equal(4, processes.Count);
        Assert.Equal("yes", await cluster.DoozerAsync("get", "/repaired"));
    });

    [SkippableFact]
    public Task Migration_FromRedis_StartsTheSilosOnlyAfterTheLastPass() => RunAsync(async cluster =>
    {
        var person = cluster.Operator;
        var steps = Operator.Blocks("Run a migration's copy");
        var host = cluster.Network.Gateway;
        using var redis = await LocalServer.StartAsync(port =>
            ["redis-server", "--bind", "127.0.0.1", host, "--port", $"{port}", "--protected-mode", "no", "--save", ""]);
        using var old = new MigrationSample($"127.0.0.1:{redis.Port}") { Variables = { ["Orleans__ClusterId"] = "blue" } };
        await old.StartOldSiloAsync();
        using var added = await old.Http.PostAsync("/carts/k7/apple", null);
        person.Edit("newName: orders", "newName: carts");
        person.Edit("literals:", "literals:\n      - UseDoozer=true\n      - Orleans__ClusterId=blue");

        await person.PasteAsync(steps[0]);
        await person.PasteAsync($"echo ConnectionStrings__redis={host}:{redis.Port} >settings.env\n{steps[1]}");
        await person.PasteAsync(steps[2]);
        await person.FailAsync(steps[3], "the copy has failed");
        Assert.All(cluster.Kubelet.Pods, pod => Assert.Equal("doozerd", pod.Container.Command[0]));
        await old.StopSilosAsync();
        await person.PasteAsync(steps[3]);

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var cart = await http.GetStringAsync($"http://{cluster.Kubelet.Pods.First().Sandbox.Address}:8080/carts/k7");
        Assert.Contains("apple", cart, StringComparison.Ordinal);
        await RequireProbesAsync(cluster);
        await person.FailAsync(steps[3], "the copy has failed");
    });

    private static async Task WithOrdersAsync(KubernetesCluster cluster, params Func<Task>[] steps)
    {
        using var load = new ShopLoad(cluster.Kubelet);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cluster.Stop);
        var first = await Task.WhenAny(load.RunAsync(stop.Token), RunStepsAsync());
        await stop.CancelAsync();
        await first;

        async Task RunStepsAsync()
        {
            foreach (var step in steps)
            {
                await step();
                await load.WaitForOrdersAsync(stop.Token);
                cluster.Log($"{load}");
            }
        }
    }

    /// <summary>Places an order and takes a backup while the lock of the reports is held, so that the reminder remains.</summary>
    private static async Task BackUpUnreportedOrderAsync(KubernetesCluster cluster)
    {
        string[] command = [.. cluster.Client.Wrapper, Programs.Doozer, "lock", "reports", "--", "sh", "-c", "echo held; cat"];
        using var auditor = Programs.Start(command[0], command[1..], cluster.Root, cluster.Deployment.Uri, cluster.Credentials);
        Assert.Equal("held", await auditor.StandardOutput.ReadLineAsync().WaitAsync(TestTimes.Hang));
        await RequireClientOrderAsync(cluster, 1);
        await Backups.TakeAsync(cluster);
        auditor.StandardInput.Close();
        await auditor.WaitForExitAsync().WaitAsync(TestTimes.Hang);
    }

    private static async Task RequireClientOrderAsync(KubernetesCluster cluster, int number)
    {
        var result = await cluster.RunClientAsync(Programs.EmbeddedSampleClient);
        Assert.True(result.Output.Contains($"Placed order {number}.", StringComparison.Ordinal), $"the client failed: {result}");
    }

    private static async Task RequireProbesAsync(KubernetesCluster cluster)
    {
        foreach (var pod in cluster.Kubelet.Pods)
        {
            Assert.True(await cluster.Kubelet.ProbeAsync(pod, "startupProbe"), $"{pod.Name} fails its startup probe");
            Assert.True(await cluster.Kubelet.ProbeAsync(pod, "livenessProbe"), $"{pod.Name} fails its liveness probe");
        }
    }

    private Task RunAsync(Func<KubernetesCluster, Task> scenario) =>
        KubernetesCluster.RunAsync(Deployment.Silos, output.WriteLine, scenario);
}
