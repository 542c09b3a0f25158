namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>The runbooks that restart no pod, on either deployment.</summary>
internal static class Maintenance
{
    public static async Task RunAsync(KubernetesCluster cluster)
    {
        cluster.Operator.Edit("# - { op", "- { op");
        await cluster.InstallAsync();
        await RequireSettingsInAllPodsAsync(cluster);
        var processes = cluster.ListProcesses();
        await cluster.Operator.PasteAsync(Operator.Block("Check the cluster"));
        await ScrapeAsync(cluster);
        await Backups.TakeAndCopyAsync(cluster);
        await GrowAsync(cluster);
        await cluster.Writes.DuringAsync(RotateSecretAsync(cluster));
        Assert.Equal(processes, cluster.ListProcesses());
    }

    private static async Task RequireSettingsInAllPodsAsync(KubernetesCluster cluster)
    {
        const string Columns = "NAME:.metadata.name,SECRET:..imagePullSecrets[0].name,TOLERATION:..tolerations[0].key";
        var rows = await cluster.Operator.KubectlAsync($"get sts,deploy,cronjobs --no-headers -o 'custom-columns={Columns}'");
        Assert.Contains("backup ", rows, StringComparison.Ordinal);
        Assert.All(rows.Split('\n'), row => Assert.Matches(" registry +dedicated$", row));
    }

    private static async Task ScrapeAsync(KubernetesCluster cluster)
    {
        var deployment = cluster.Deployment;
        var first = Prometheus.FindTarget(deployment.Pod(0))
            .Replace($"{deployment.Name}.svc", $"{deployment.Namespace}.svc", StringComparison.Ordinal);
        var token = await cluster.DoozerAsync("access", "add", "prometheus", "--read", "/metrics/**");
        using var prometheus = new Prometheus(
            cluster.Client, token, number => first.Replace("-0.", $"-{number}.", StringComparison.Ordinal));
        await prometheus.WaitForAsync("sum(doozer_writable) == 3");
    }

    private static async Task GrowAsync(KubernetesCluster cluster)
    {
        var person = cluster.Operator;
        var grow = Operator.Block("Enlarge the volumes");
        await person.KubectlAsync("""patch storageclass standard -p '{"allowVolumeExpansion": false}'""");
        await person.FailAsync(grow, "resize");
        await person.KubectlAsync("""patch storageclass standard -p '{"allowVolumeExpansion": true}'""");
        await person.PasteAsync(grow);
        await person.PasteAsync(grow);
        Assert.Equal("20Gi 20Gi 20Gi", await person.KubectlAsync("get pvc -l app -o jsonpath={..requests.storage}"));

        var secret = await File.ReadAllTextAsync(cluster.SecretFile);
        person.Edit("10Gi", "20Gi", cluster.Deployment.IsEmbedded ? "storage.yaml" : "kustomization.yaml");
        await cluster.InstallAsync();
        Assert.Equal(secret, await File.ReadAllTextAsync(cluster.SecretFile));
    }

    private static async Task RotateSecretAsync(KubernetesCluster cluster)
    {
        var person = cluster.Operator;
        var rotation = Operator.Block("Rotate the secret");
        var old = await File.ReadAllTextAsync(cluster.SecretFile);
        person.Variables["RUNBOOK_SECRET_DELAY"] = "4";
        await person.InterruptAsync(rotation, "for the kubelets");
        await person.FailAsync("silo/kubernetes/runbook $NAMESPACE secret promote", "not the next step");

        await person.PasteAsync(rotation);

        Assert.NotEqual(old, Assert.Single(await File.ReadAllLinesAsync(cluster.SecretFile)));
        var rejected =
            await cluster.RunClientAsync("env", "-uDOOZER_SECRET_FILE", $"DOOZER_SECRET={old}", Programs.Doozer, "rev");
        Assert.True(rejected.ExitCode == 2, $"the old secret was not rejected: {rejected}");
    }
}
