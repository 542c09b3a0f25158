using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>The runbooks for lost machines and volumes, on either deployment.</summary>
internal static class Losses
{
    private static readonly string Release = Operator.Block("Release a machine that is gone");
    private static readonly string Replace = Operator.Block("Replace a lost volume");
    private static readonly string[] Recovery = Operator.Blocks("Recover from the loss of a majority");

    public static async Task LoseOneAsync(KubernetesCluster cluster)
    {
        var person = cluster.Operator;
        await RequireThreeZonesAsync(cluster);
        await person.FailAsync($"MACHINE=a1\n{Release}", "as ready");
        person.Variables["POD"] = cluster.Deployment.Pod(1);
        person.Variables["MACHINE"] = await cluster.KillMachineAsync(1);
        await person.FailAsync(Replace, "machine-gone");
        await person.PasteAsync(Release);
        await person.PasteAsync(Release);

        await cluster.Writes.DuringAsync(person.PasteAsync(Replace));

        await person.FailAsync(Replace, "is ready");
        await RequireThreeZonesAsync(cluster);
        Assert.Matches("Retain +Released", await person.KubectlAsync("get pv"));
    }

    public static async Task LoseTwoAsync(KubernetesCluster cluster)
    {
        var person = cluster.Operator;
        person.Variables["LOST1"] = cluster.Deployment.Pod(0);
        person.Variables["LOST2"] = cluster.Deployment.Pod(1);
        person.Variables["SURVIVOR"] = cluster.Deployment.Pod(2);
        await LoseQuorumAsync(cluster, 0, 1);
        await person.FailAsync($"POD=$LOST1\n{Replace}", "not a majority");
        await person.FailAsync($"LOST2=$SURVIVOR\n{Recovery[0]}", "can still mount");
        await person.FailAsync(Recovery[1], "has not mounted");

        await person.InterruptAsync(Recovery[0], $"{cluster.Deployment.Storage} scaled");
        await person.PasteAsync(Recovery[0]);
        await person.PasteAsync(Recovery[0]);
        await person.FailAsync($"LOST2=$SURVIVOR\n{Recovery[0]}", "may still have data");
        await person.FailAsync($"LOST2=$SURVIVOR\n{Recovery[0].TrimEnd()} --force", "may still have data");
        await person.FailAsync($"SURVIVOR=$LOST1\n{Recovery[1]}", "has no data volume");
        await RecoverAsync(cluster, Recovery[1], Recovery[2]);

        var processes = cluster.ListProcesses();
        foreach (var block in Recovery)
        {
            await person.FailAsync(block, "nothing has changed");
        }

        Assert.Equal(processes, cluster.ListProcesses());
        await cluster.Writes.RequireAllAsync();
    }

    /// <summary>Loses volumes whose machines keep running. The operator's variable must name a backup.</summary>
    public static async Task LoseDisksAsync(KubernetesCluster cluster)
    {
        var person = cluster.Operator;
        var restore = Operator.Block("Restore a backup");
        var (first, second) = (cluster.Deployment.Pod(1), cluster.Deployment.Pod(2));
        await cluster.DetachAsync(2);
        var processes = cluster.ListProcesses();
        await person.FailAsync($"export RUNBOOK_TIMEOUT=30\n{restore}", $"{second} has not mounted");
        Assert.Equal(processes, cluster.ListProcesses());

        // The second volume is only slow to attach, and restores the quorum.
        await cluster.DetachAsync(1);
        await Wait.UntilAsync(() => !cluster.Kubelet.Pods.Any(pod => pod.IsReady), "no pod is ready", stop: cluster.Stop);
        await person.FailAsync($"LOST1={first} LOST2={second}\n{Recovery[0]}", "may still have data");
        await cluster.SetAttachableAsync(1, isAttachable: true);
        await Wait.UntilAsync(() => cluster.Kubelet.Pods.Count(pod => pod.IsReady) >= 2, "a quorum is ready", stop: cluster.Stop);
        await person.PasteAsync($"POD={second}\n{Replace}");

        // Nothing shows this loss before the pod has stopped.
        await cluster.SetAttachableAsync(1, isAttachable: false);
        await person.FailAsync($"export RUNBOOK_TIMEOUT=30\n{restore}", $"discard {first} --force");
        Assert.Empty(Directory.GetDirectories(await cluster.FindVolumeAsync($"data-{cluster.Deployment.Pod(0)}"), "replaced-*"));
        await person.PasteAsync($"silo/kubernetes/runbook $NAMESPACE discard {first} --force");
        await person.PasteAsync(restore);
    }

    /// <summary>Runs both steps of a recovery, and returns the output of the second.</summary>
    public static async Task<string> RecoverAsync(KubernetesCluster cluster, string plan, string confirmation)
    {
        var question = await cluster.Operator.FailAsync(plan, "add --yes");
        cluster.Operator.Variables["ID"] = Regex.Match(question, @"add --yes (\w+)").Groups[1].Value;
        return await cluster.Operator.PasteAsync(confirmation);
    }

    public static async Task LoseQuorumAsync(KubernetesCluster cluster, params int[] pods)
    {
        var machines = await Task.WhenAll(pods.Select(cluster.KillMachineAsync));
        foreach (var machine in machines)
        {
            await cluster.Operator.PasteAsync($"MACHINE={machine}\n{Release}");
        }

        await Wait.UntilAsync(() => !cluster.Kubelet.Pods.Any(pod => pod.IsReady), "no pod is ready", stop: cluster.Stop);
    }

    private static async Task RequireThreeZonesAsync(KubernetesCluster cluster)
    {
        var machines = await cluster.Operator.KubectlAsync("get pods -l apps.kubernetes.io/pod-index -o jsonpath={..nodeName}");
        Assert.Equal("abc", string.Concat(machines.Split(' ').Select(machine => machine[0]).Order()));
    }
}
