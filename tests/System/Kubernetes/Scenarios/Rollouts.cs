using System.Text.RegularExpressions;
using Orleans.Doozer.SystemTests.Released;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Rolls the current files out over those of a release, on either deployment.</summary>
internal static class Rollouts
{
    /// <summary>Installs the released files with their own commands, and then replaces the files with the current ones.</summary>
    public static async Task InstallReleasedAsync(KubernetesCluster cluster, Action? edit = null)
    {
        var person = cluster.Operator;
        await person.CopyReleasedFilesAsync(Baseline.Release);
        person.Edit("newTag: local", "newTag: released");
        edit?.Invoke();
        await person.KubectlAsync("create namespace $NAMESPACE");
        await person.KubectlAsync($"create secret generic {cluster.Deployment.Name} --from-literal=secret=$(doozer secret)");
        await person.KubectlAsync($"apply -k {cluster.Deployment.Files}");
        await Wait.UntilAsync(
            () => cluster.Kubelet.Pods.Count() >= 3 && cluster.Kubelet.Pods.All(pod => pod.IsReady),
            "all pods are ready", TimeSpan.FromMinutes(4), cluster.Stop);
        await cluster.DoozerAsync("status", "--wait");
        await person.CopyCurrentFilesAsync();
    }

    public static async Task RollOutAsync(KubernetesCluster cluster, int voters)
    {
        var processes = cluster.ListProcesses();
        var rollout = cluster.Operator.PasteAsync(Operator.Block(cluster.Deployment.Rollout, cluster.Deployment.Page));

        Assert.Empty(await cluster.Writes.DuringAsync(rollout));

        Assert.Empty(cluster.ListProcesses().Intersect(processes));
        var output = await rollout;
        Assert.All(
            Regex.Split(output, "pod \"[^\"]+\" deleted"),
            beforeRestart => Assert.Matches(@"^(\d) of \1 voters reachable", FindLastSummary(beforeRestart)));
        Assert.Matches($@"{voters} of {voters} voters reachable, leader \w+, quorum ok$", FindLastSummary(output));
    }

    private static string FindLastSummary(string output) =>
        output.Split('\n').Last(line => line.Contains("voters reachable", StringComparison.Ordinal));
}
