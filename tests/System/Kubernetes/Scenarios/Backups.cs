using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>The runbooks for backups and restores, on either deployment.</summary>
internal static class Backups
{
    /// <summary>Takes a backup, and sets the operator's variable to its name.</summary>
    public static async Task<string> TakeAsync(KubernetesCluster cluster)
    {
        var output = await cluster.Operator.PasteAsync(Operator.Block("Back up"));
        var name = Regex.Match(output, @"doozer-[\d-]+\.backup").Value;
        cluster.Operator.Variables["BACKUP"] = name;
        return name;
    }

    public static async Task TakeAndCopyAsync(KubernetesCluster cluster)
    {
        var person = cluster.Operator;
        var nightly = cluster.Deployment.IsEmbedded ? "backup" : "doozer-backup";
        await person.KubectlAsync($"create job nightly --from=cronjob/{nightly}");
        await person.KubectlAsync("wait --for=condition=Complete job/nightly --timeout=4m");
        await TakeAsync(cluster);
        await cluster.DoozerAsync("put", "/order", "paid");
        var name = await TakeAsync(cluster);
        var listing = await person.PasteAsync(string.Concat(Operator.Blocks("List and verify the backups")));
        Assert.Equal(3, Regex.Count(listing, @"\.backup$", RegexOptions.Multiline));

        var copies = Operator.Blocks("Download or upload a backup");
        await person.PasteAsync(copies[0]);
        Assert.Equal("/order paid", await person.PasteAsync("doozerd dump $BACKUP /order"));
        var stored = Path.Combine(await FindVolumeAsync(cluster), name);
        File.Delete(stored);
        await person.PasteAsync(copies[1]);

        await person.PasteAsync("mv $BACKUP original && echo other >$BACKUP");
        await person.FailAsync(copies[0], "another file");
        await person.FailAsync(copies[1], "another backup");
        await person.PasteAsync($"cmp original {stored} && grep -x other $BACKUP");
    }

    /// <summary>Restores the backup that was taken last, after each way to fail.</summary>
    public static async Task RestoreAsync(KubernetesCluster cluster)
    {
        var person = cluster.Operator;
        var restore = Operator.Block("Restore a backup");
        await cluster.DoozerAsync("put", "/later", "kept");
        await person.PasteAsync($"cd {await FindVolumeAsync(cluster)} && head -c -30 $BACKUP >truncated && mkdir unreadable");
        var processes = cluster.ListProcesses();
        await person.FailAsync($"BACKUP=\n{restore}", "is empty");
        foreach (var name in new[] { "missing", "truncated", "unreadable" })
        {
            await person.FailAsync($"BACKUP={name}\n{restore}", "cannot be restored");
        }

        var files = cluster.Deployment.IsEmbedded ? "files" : "doozer-files";
        await person.KubectlAsync($"set image cronjob/{files} job=busybox:missing");
        await person.FailAsync($"export RUNBOOK_TIMEOUT=8\n{restore}", "has not started");
        await person.KubectlAsync($"set image cronjob/{files} job=busybox:1.37");
        Assert.Equal(processes, cluster.ListProcesses());
        Assert.Equal("kept", await cluster.DoozerAsync("get", "/later"));

        await person.InterruptAsync(restore, "the new data is in place");
        await person.FailAsync($"BACKUP=truncated\n{restore}", "has not finished");
        await person.FailAsync("silo/kubernetes/runbook $NAMESPACE start", "has not finished");
        await person.FailAsync(Operator.Block("Install", cluster.Deployment.Page), "the pods are stopped");
        await person.InterruptAsync(restore, " scaled");
        Assert.Matches("(?s)3 of 3 voters.*replaced no data", await person.PasteAsync($"{restore.TrimEnd()} --again"));
        Assert.Equal(processes.Count, cluster.ListProcesses().Count);
        Assert.DoesNotContain("later", await cluster.DoozerAsync("ls", "/"), StringComparison.Ordinal);

        await cluster.DoozerAsync("put", "/newest", "kept");
        await person.FailAsync(restore, "already restored");
        person.Variables["POD"] = cluster.Deployment.Pod(1);
        var replaced = Assert.Single(
            Directory.GetDirectories(await cluster.FindVolumeAsync($"data-{cluster.Deployment.Pod(1)}"), "replaced-*"));
        await person.PasteAsync($"doozerd -d {replaced} --dump | grep '^/later kept'");
        await person.PasteAsync(Operator.Block("Delete replaced data"));
        Assert.False(Directory.Exists(replaced));
        await person.PasteAsync(Operator.Block("Delete replaced data"));
        Assert.Equal("kept", await cluster.DoozerAsync("get", "/newest"));
    }

    /// <summary>Interrupts a restore, and empties the volumes before it continues, as reinstalled machines would.</summary>
    public static async Task RestoreOntoEmptiedVolumesAsync(KubernetesCluster cluster)
    {
        const string Runbook = "silo/kubernetes/runbook $NAMESPACE";
        var person = cluster.Operator;
        var restore = Operator.Block("Restore a backup");
        await person.InterruptAsync(restore, "the new data is in place");
        await person.InterruptAsync(restore, " scaled");
        await person.PasteAsync($"{Runbook} stop");
        for (var pod = 0; pod < 3; pod++)
        {
            await person.PasteAsync($"{Runbook} volume {cluster.Deployment.Pod(pod)} rm -rf node doozer");
        }

        await person.FailAsync(restore, "did not find the new data");

        Assert.Empty(cluster.Kubelet.Pods);
        await person.FailAsync($"{Runbook} start", "has not completed");
        Assert.Contains("serve the new cluster", await person.PasteAsync(restore), StringComparison.Ordinal);
    }

    /// <summary>Restores the backup that was taken last, replaces one volume, and returns to the data before the restore.</summary>
    public static async Task RestoreAndRollBackAsync(KubernetesCluster cluster)
    {
        var person = cluster.Operator;
        var steps = Operator.Blocks("Return to the previous data");
        await cluster.DoozerAsync("put", "/later", "kept");
        var previous = Regex.Match(await cluster.DoozerAsync("status"), @"cluster .*\(.+\)").Value;
        Assert.NotEmpty(previous);
        await person.PasteAsync(Operator.Block("Restore a backup"));
        await cluster.DoozerAsync("put", "/newest", "discarded");
        await person.PasteAsync($"silo/kubernetes/runbook $NAMESPACE replace {cluster.Deployment.Pod(2)} --force");

        person.Variables["DATA"] = (await person.PasteAsync($"{steps[0].TrimEnd()} && echo $DATA")).Split('\n')[^1];
        await ChooseVolumeAsync(0);
        await person.FailAsync($"OLD=replaced-wrong\n{steps[2]}", "No such file");
        await person.FailAsync($"DATA=wrong\n{steps[2]}", "No such file");
        await person.PasteAsync(steps[2]);
        await person.FailAsync(steps[2], "No such file");

        // This volume was fenced, and its exchange was interrupted after the first move.
        await ChooseVolumeAsync(1);
        var volume = await cluster.FindVolumeAsync($"data-{cluster.Deployment.Pod(1)}");
        await person.PasteAsync($"cd {volume} && echo fenced >$OLD/cluster-is-over.txt && mv $DATA $OLD-undone");
        await person.PasteAsync(steps[2]);

        await person.PasteAsync($"POD={cluster.Deployment.Pod(2)}\n{steps[3]}");
        var report = await person.PasteAsync(steps[4]);

        Assert.Matches($"(?s){Regex.Escape(previous)}, revision.*3 of 3 voters", report);
        Assert.Equal("kept", await cluster.DoozerAsync("get", "/later"));
        Assert.DoesNotContain("newest", await cluster.DoozerAsync("ls", "/"), StringComparison.Ordinal);

        async Task ChooseVolumeAsync(int pod)
        {
            person.Variables["POD"] = cluster.Deployment.Pod(pod);
            person.Variables["OLD"] = Regex.Match(await person.PasteAsync(steps[1]), @"replaced-[\d-]+").Value;
        }
    }

    private static Task<string> FindVolumeAsync(KubernetesCluster cluster) =>
        cluster.FindVolumeAsync(cluster.Deployment.IsEmbedded ? "backups" : "doozer-backups");
}
