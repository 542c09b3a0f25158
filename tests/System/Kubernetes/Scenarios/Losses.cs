using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>The runbooks for machines that die with their volumes, on either deployment.</summary>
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
        await person.FailAsync(Recovery[1], "no machine can run");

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
