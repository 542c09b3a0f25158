using Orleans.Doozer.Clustering;
using Orleans.Doozer.Security;
using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Follows the Kubernetes pages with the files of doozerd. Each scenario has a real control plane of its own.</summary>
[Collection(nameof(ControlPlane))]
[Trait(Tier.Name, Tier.Scheduled)]
[Trait("Kubernetes", "doozerd")]
public sealed class DoozerdDrillTests(ITestOutputHelper output)
{
    private const string Runbook = "silo/kubernetes/runbook doozer";

    /// <summary>kubeadm lets the name server return the address of a deleted pod for 30 s.</summary>
    [SkippableFact]
    public Task Rollout_OverTheReleasedFilesAfterAWrongTag_FailsNoCall() => KubernetesCluster.RunAsync(
        Deployment.Doozerd with { NameSeconds = 30 }, output.WriteLine, async cluster =>
        {
            await Rollouts.InstallReleasedAsync(cluster, () => cluster.Operator.Edit("components:\n  - ../mounted-secret\n", ""));
            var processes = cluster.ListProcesses();
            cluster.Operator.Edit("newTag: local", "newTag: missing");
            var rollout = Operator.Block(cluster.Deployment.Rollout, cluster.Deployment.Page);
            await cluster.Operator.FailAsync($"export RUNBOOK_TIMEOUT=3\n{rollout}", "has not started");
            await cluster.Operator.FailAsync(Operator.Block("Rotate the secret"), "not every pod mounts");
            Assert.Equal(processes, cluster.ListProcesses());

            cluster.Operator.Edit("newTag: missing", "newTag: next");
            await Rollouts.RollOutAsync(cluster, voters: 3);
            await RequireRealAddressesAsync(cluster);
        });

    /// <summary>With the long cache, each new pod is ready before its name resolves.</summary>
    [SkippableFact]
    public Task Rollout_OverFiveReleasedVoters_FailsNoCall() => KubernetesCluster.RunAsync(
        Deployment.Doozerd with { NameSeconds = 30 }, output.WriteLine, async cluster =>
        {
            await Rollouts.InstallReleasedAsync(cluster, () => ChooseFiveVoters(cluster));
            ChooseFiveVoters(cluster);
            await Rollouts.RollOutAsync(cluster, voters: 5);
        });

    [SkippableFact]
    public Task Rollout_FromThreeToFiveVoters_FailsNoCall() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        ChooseFiveVoters(cluster);
        await Rollouts.RollOutAsync(cluster, voters: 5);
    });

    [SkippableFact]
    public Task Start_OneOfFiveVotersHasNoPod_WarnsAndSucceeds() => RunAsync(async cluster =>
    {
        ChooseFiveVoters(cluster);
        await cluster.InstallAsync();
        await cluster.Operator.KubectlAsync("scale statefulset doozer --replicas=4");
        await cluster.Operator.KubectlAsync("wait --for=delete pod/doozer-4 --timeout=2m");

        var output = await cluster.Operator.PasteAsync($"{Runbook} start");

        Assert.Matches("(?s)waiting: only 4 of 5 voters.*4 of 5 voters reachable.*WARNING", output);
    });

    [SkippableFact]
    public Task Maintenance_InAnotherNamespace_RestartsNoPod() => KubernetesCluster.RunAsync(
        Deployment.Doozerd with { Namespace = "team-a" }, output.WriteLine, async cluster =>
        {
            await cluster.Operator.FailAsync(Operator.Block("Install", cluster.Deployment.Page), "does not match");
            cluster.Operator.Edit("namespace: doozer", "namespace: team-a");
            cluster.Operator.Edit("newName: ", "newName: registry.example/");
            cluster.Operator.Edit("path: /spec/jobTemplate/spec/template }", """
                path: /spec/jobTemplate/spec/template }
                  - target: { kind: StatefulSet }
                    patch: |-
                      - { op: add, path: /spec/template/spec/tolerations/-, value: { key: storage, operator: Exists } }
                """);
            await Maintenance.RunAsync(cluster);
            Assert.Equal(
                "registry.example/orleans-doozer:local 20Gi standard",
                await cluster.Operator.KubectlAsync("get sts doozer -o jsonpath='{..image} {..storage} {..storageClassName}'"));

            await RequireInheritedTolerationAsync(cluster);
            await RequireWarningOfASecondMountAsync(cluster);
        });

    [SkippableFact]
    public Task Restore_NewDataLostBeforeItServes_RejectsTheEmptyCluster() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        await cluster.Writes.DuringAsync(Task.CompletedTask);
        await Backups.TakeAsync(cluster);
        await Backups.RestoreOntoEmptiedVolumesAsync(cluster);
        await cluster.Writes.RequireAllAsync();
    });

    [SkippableFact]
    public Task Disks_CannotBeAttached_AreFoundBeforeAnyDataMoves() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        await cluster.Writes.DuringAsync(Task.CompletedTask);
        await Backups.TakeAsync(cluster);
        await Losses.LoseDisksAsync(cluster);
        await cluster.Writes.RequireAllAsync();
    });

    [SkippableFact]
    public Task Restore_FailedInterruptedAndRepeated_KeepsTheOldData() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        await cluster.Writes.DuringAsync(Task.CompletedTask);
        await Backups.TakeAsync(cluster);
        await Backups.RestoreAsync(cluster);
        await cluster.Writes.RequireAllAsync();
    });

    [SkippableFact]
    public Task Restore_RolledBackAfterAReplacement_ServesThePreviousData() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        await cluster.Writes.DuringAsync(Task.CompletedTask);
        await Backups.TakeAsync(cluster);
        await Backups.RestoreAndRollBackAsync(cluster);
        await cluster.Writes.RequireAllAsync();
    });

    [SkippableFact]
    public Task Machines_OneAndThenTwoDie_LoseNoWrite() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        await Losses.LoseOneAsync(cluster);
        await Losses.LoseTwoAsync(cluster);
        await RequireRealAddressesAsync(cluster);
    });

    [SkippableFact]
    public Task Machines_ThreeOfFiveDie_AreRecoveredFromBothSurvivors() => RunAsync(async cluster =>
    {
        ChooseFiveVoters(cluster);
        await cluster.InstallAsync();
        await cluster.Writes.DuringAsync(Task.CompletedTask);
        await Losses.LoseQuorumAsync(cluster, 0, 1, 2);
        await cluster.Operator.PasteAsync($"{Runbook} discard doozer-0 doozer-1 doozer-2");
        await cluster.Operator.FailAsync($"RUNBOOK_TIMEOUT=60 {Runbook} start", "no volume has data");

        const string Recover = $"{Runbook} recover doozer-3 doozer-4";
        Assert.Contains("Merged:", await Losses.RecoverAsync(cluster, Recover, $"{Recover} --yes $ID"), StringComparison.Ordinal);
        await cluster.Writes.RequireAllAsync();
    });

    [SkippableFact]
    public Task Machines_AllDie_StartOnlyFromTheBackup() => RunAsync(async cluster =>
    {
        await cluster.InstallAsync();
        await cluster.Writes.DuringAsync(Task.CompletedTask);
        await Backups.TakeAsync(cluster);
        await Losses.LoseQuorumAsync(cluster, 0, 1, 2);
        await cluster.Operator.PasteAsync($"{Runbook} discard doozer-0 doozer-1");
        await cluster.Operator.PasteAsync($"{Runbook} discard doozer-2 --force");
        await RunFirstPodOnAnEmptyVolumeAsync(cluster);

        await cluster.Operator.FailAsync($"{Runbook} start", "no volume has data");
        await cluster.Operator.PasteAsync(Operator.Block("Restore a backup"));
        await cluster.Writes.RequireAllAsync();
    });

    private static void ChooseFiveVoters(KubernetesCluster cluster)
    {
        cluster.Operator.Edit("count: 3", "count: 5");
        cluster.Operator.Edit("VOTERS=3", "VOTERS=5");
    }

    /// <summary>Released overlays patch only the StatefulSet. That reaches the script's jobs, but not the nightly one.</summary>
    private static async Task RequireInheritedTolerationAsync(KubernetesCluster cluster)
    {
        var person = cluster.Operator;
        var output = await person.PasteAsync(Operator.Block("Back up"));
        var warning = Assert.Single(output.Split('\n'), line => line.Contains("WARNING", StringComparison.Ordinal));
        Assert.Matches("tolerations.*storage", warning);

        await person.KubectlAsync("set image cronjob/doozer-files job=busybox:missing");
        await person.InterruptAsync($"{Runbook} list", "has not started");
        await person.KubectlAsync("set image cronjob/doozer-files job=busybox:1.37");
        Assert.Equal("dedicated storage", await person.KubectlAsync("get jobs -l doozer/run -o jsonpath={..tolerations..key}"));
    }

    /// <summary>The standard roles of a namespace do not allow ephemeral containers.</summary>
    private static async Task RequireWarningOfASecondMountAsync(KubernetesCluster cluster)
    {
        var person = cluster.Operator;
        var command = $"{Runbook} volume doozer-0 ls";
        Assert.Contains("node", (await person.PasteAsync(command)).Split('\n'));
        foreach (var role in new[] { "view", "edit" })
        {
            await person.KubectlAsync($"create rolebinding {role} --clusterrole=system:aggregate-to-{role} --user=editor");
        }

        await person.PasteAsync("sed 's/{ token:/{ as: editor, token:/' $KUBECONFIG >editor");
        await person.InterruptAsync($"KUBECONFIG=editor {command}", "a second pod mounts");
    }

    private static async Task RunFirstPodOnAnEmptyVolumeAsync(KubernetesCluster cluster)
    {
        await cluster.Operator.KubectlAsync("scale statefulset doozer --replicas=1");
        await Wait.UntilAsync(() => cluster.Kubelet.Pods.Any(), "the pod runs", stop: cluster.Stop);
        var journal = Path.Combine(await cluster.FindVolumeAsync("data-doozer-0"), "node", "journal.db");
        await Wait.UntilAsync(() => File.Exists(journal), "the pod has a journal", stop: cluster.Stop);
        await cluster.Operator.KubectlAsync("scale statefulset doozer --replicas=0");
        await Wait.UntilAsync(() => !cluster.Kubelet.Pods.Any(), "the pod stops", stop: cluster.Stop);
    }

    private static async Task RequireRealAddressesAsync(KubernetesCluster cluster)
    {
        var addresses = cluster.Kubelet.Pods.Select(pod => pod.Sandbox.Address).Order(StringComparer.Ordinal).ToList();
        var identity = ClusterIdentity.FromSecret(await File.ReadAllTextAsync(cluster.SecretFile));
        using var register = new RegisterClient(TestTimes.Hang, TestTimes.Hang, TimeProvider.System, identity);
        await Wait.UntilAsync(
            async () => await register.CallAsync($"{addresses[0]}:23046", "", new ReadRequest(), cluster.Stop) is ReadReply reply
                && reply.State.Rows.Values.Where(row => row.Status == (int)SiloStatus.Active)
                    .Select(row => row.Silo.Split(':')[0]).Order(StringComparer.Ordinal).SequenceEqual(addresses),
            $"the active silos are at {string.Join(", ", addresses)}");
    }

    private Task RunAsync(Func<KubernetesCluster, Task> scenario) =>
        KubernetesCluster.RunAsync(Deployment.Doozerd, output.WriteLine, scenario);
}
