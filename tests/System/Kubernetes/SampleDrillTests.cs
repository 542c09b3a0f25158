using System.Diagnostics;
using Orleans.Doozer.SystemTests.Documentation;
using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Follows the runbook with the sample's Kubernetes files, on a real control plane and under load.</summary>
[Collection(nameof(ControlPlane))]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class SampleDrillTests(ITestOutputHelper output) : IDisposable
{
    private const string Namespace = "orders";
    private const string Sample = "client/Samples/EmbeddedSilo";
    private const string Uri = "doozer:?ca=storage-0.storage&ca=storage-1.storage&ca=storage-2.storage";
    private const int StorageSilos = 3;

    // This replaces the guide's wait for the kubelets. A silo then reloads the file within a second.
    private const string WaitForSecret =
        """until printf '%s\n' "$@" | cmp -s - secrets/orders/secret; do sleep 1; done && sleep 2""";

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-sample-").FullName;
    private readonly CancellationTokenSource _stop = new();

    public void Dispose() => _stop.Dispose();

    [SkippableFact]
    public async Task Sample_ScaledUpdatedKilledDeletedAndRestored_LosesNoOrder()
    {
        Skip.If(ControlPlane.Tools is null, "DOOZER_TEST_KUBERNETES must name the folder of kube-apiserver; see .ci/scheduled");
        Skip.IfNot(Environment.IsPrivilegedProcess, "network namespaces need root");
        output.WriteLine($"logs in {_root}");
        using (var network = new PodNetwork(_root))
        using (var api = new ControlPlane(_root))
        using (var kubelet = new Kubelet(api, network, Namespace) { OnRestart = ReportRestart })
        using (var load = new ShopLoad(kubelet))
        {
            await api.StartAsync(network.Gateway);
            var client = network.Add(Namespace);
            var running = kubelet.RunAsync(_stop.Token);
            var drill = RunAsync(new Operator(api, Namespace), kubelet, load, client);
            var first = await Task.WhenAny(running, drill, load.RunAsync(_stop.Token));
            await _stop.CancelAsync();
            await running;
            await first;
        }

        Directory.Delete(_root, recursive: true);
    }

    [SkippableFact]
    public async Task Volumes_ServedByDoozerdAndBySilosInTurn_KeepAllData()
    {
        Skip.If(ControlPlane.Tools is null, "DOOZER_TEST_KUBERNETES must name the folder of kube-apiserver; see .ci/scheduled");
        Skip.IfNot(Environment.IsPrivilegedProcess, "network namespaces need root");
        output.WriteLine($"logs in {_root}");
        using (var network = new PodNetwork(_root))
        using (var api = new ControlPlane(_root))
        using (var kubelet = new Kubelet(api, network, Namespace))
        {
            await api.StartAsync(network.Gateway);
            var client = network.Add(Namespace);
            var running = kubelet.RunAsync(_stop.Token);
            var first = await Task.WhenAny(running, TakeTurnsAsync(new Operator(api, Namespace), kubelet, client));
            await _stop.CancelAsync();
            await running;
            await first;
        }

        Directory.Delete(_root, recursive: true);
    }

    private static async Task TakeTurnsAsync(Operator person, Kubelet kubelet, Sandbox client)
    {
        var steps = BlocksOf("Serve the volumes without the application");
        await person.ShellAsync($"mkdir -p {Sample} && cp -r {Programs.Root}/{Sample}/kubernetes {Sample}/");
        await person.ShellAsync($"{steps[1].Split('\n')[0]}\n{CommandsOf("Install")}");
        RequireOnlyDoozerd();
        Assert.Contains("3 of 3 voters reachable", await DoozerAsync("status --wait"), StringComparison.Ordinal);
        await DoozerAsync("add /copied </dev/null");

        await person.ShellAsync(steps[2]);
        await DoozerAsync("stat /copied");
        await RequireClientOrderAsync(kubelet, client, 1);

        await person.ShellAsync(steps[0] + steps[1]);
        RequireOnlyDoozerd();
        Assert.Contains("\"Orders\":1", await DoozerAsync("grain shop/north"), StringComparison.Ordinal);
        Assert.True(await kubelet.ProbeAsync(kubelet.Pods.First(), "livenessProbe"), "doozerd fails the liveness probe");

        void RequireOnlyDoozerd() =>
            Assert.Equal(Enumerable.Repeat(Programs.Doozerd, StorageSilos), kubelet.Pods.Select(pod => pod.Container.Command[0]));

        async Task<string> DoozerAsync(string arguments)
        {
            var result = await RunAsync(kubelet, client, "sh", "-c", $"{Programs.Doozer} {arguments}");
            Assert.True(result.ExitCode == 0, $"{arguments}: {result}");
            return result.Output;
        }
    }

    private static string[] BlocksOf(string heading) =>
        [.. Manual.Blocks(Manual.Section("docs/operations/embedded-kubernetes.md", heading), "sh")];

    private static string CommandsOf(string heading) => Assert.Single(BlocksOf(heading));

    private void ReportRestart(RunningPod pod) => output.WriteLine($"{pod.Name} exited with {pod.Process.ExitCode} and restarts");

    private async Task RunAsync(Operator person, Kubelet kubelet, ShopLoad load, Sandbox client)
    {
        const string Create = $"kubectl create namespace {Namespace}";
        const string Restrict = $"kubectl label namespace {Namespace} pod-security.kubernetes.io/enforce=restricted";
        await person.ShellAsync($"mkdir -p {Sample} && cp -r {Programs.Root}/{Sample}/kubernetes {Sample}/");
        await StepAsync("install", 1, CommandsOf("Install").Replace(Create, $"{Create}; {Restrict}", StringComparison.Ordinal));
        await RequireClientOrderAsync(kubelet, client, 1);

        await StepAsync("scale out", 3, CommandsOf("Scale"));
        await StepAsync("scale in", 1, $"kubectl -n {Namespace} scale deployment routing --replicas=1");

        await person.ShellAsync($"sed -i 's/newTag: local/newTag: next/' {Sample}/kubernetes/kustomization.yaml");
        await ReplaceAllAsync("rolling update", CommandsOf("Update"));

        var killed = kubelet.Pods.Single(pod => pod.Name == "storage-0").Process;
        killed.Kill();
        await killed.WaitForExitAsync(_stop.Token);
        await StepAsync("killed container", 1, "");

        await ReplaceAllAsync("all pods deleted", $"kubectl -n {Namespace} delete pods --all");
        await RequireClientOrderAsync(kubelet, client, 2);
        await WaitForReportAsync(kubelet, client, 2);

        var backedUp = load.Checkpoint();
        await WithUnreportedOrderAsync(kubelet, client, 3, () => StepAsync("backup", 1, CommandsOf("Back up")));
        await person.ShellAsync(CommandsOf("Download a backup"));
        var backup = Path.GetFileName(Assert.Single(Directory.GetFiles(_root, "*.backup")));
        Assert.Equal("/orders/north 2\n", await person.ShellAsync($"doozerd dump {backup} /orders/north"));
        await RotateSecretAsync();
        await RequireClientOrderAsync(kubelet, client, 4);

        var restore = BlocksOf("Restore a backup");
        await person.ShellAsync($"BACKUP={backup}\n{restore[0]}");
        Assert.Empty(kubelet.Pods);
        Assert.Equal("persistentvolumeclaim/backups\n", await person.ShellAsync($"kubectl -n {Namespace} get pvc -o name"));
        load.RewindTo(backedUp);
        await StepAsync("restore", 1, $"BACKUP={backup}\n{string.Concat(restore[1..])}");

        // Nothing has called this shop since the restore, so only its restored reminder can report the third order.
        await WaitForReportAsync(kubelet, client, 3);
        await RequireClientOrderAsync(kubelet, client, 4);
        var status = await RunAsync(kubelet, client, Programs.Doozer, "status", "--wait");
        Assert.Contains("3 of 3 voters reachable", status.Output, StringComparison.Ordinal);
        foreach (var pod in kubelet.Pods)
        {
            Assert.True(await kubelet.ProbeAsync(pod, "startupProbe"), $"{pod.Name} fails its startup probe");
            Assert.True(await kubelet.ProbeAsync(pod, "livenessProbe"), $"{pod.Name} fails its liveness probe");
        }

        async Task RotateSecretAsync()
        {
            var before = kubelet.Pods.Select(pod => pod.Process.Id).Order().ToList();
            var old = await File.ReadAllTextAsync(SecretOf(kubelet)["DOOZER_SECRET_FILE"]);
            var commands = CommandsOf("Rotate the secret").Replace("sleep 180", WaitForSecret, StringComparison.Ordinal);
            await StepAsync("secret rotation", 1, commands);
            Assert.Equal(before, kubelet.Pods.Select(pod => pod.Process.Id).Order());
            var rejected = await RunAsync(
                kubelet, client, "env", "-u", "DOOZER_SECRET_FILE", $"DOOZER_SECRET={old}", Programs.Doozer, "rev");
            Assert.True(rejected.ExitCode == 2, $"the old secret was not rejected: {rejected}");
        }

        async Task ReplaceAllAsync(string name, string commands)
        {
            var before = kubelet.Pods.Select(pod => pod.Sandbox.Address).ToList();
            await StepAsync(name, 1, commands);
            Assert.Empty(kubelet.Pods.Select(pod => pod.Sandbox.Address).Intersect(before));
        }

        async Task StepAsync(string name, int routingSilos, string commands)
        {
            var watch = Stopwatch.StartNew();
            await person.ShellAsync(commands);
            await Wait.UntilAsync(
                () => Task.FromResult(kubelet.Pods.Count(pod => pod.IsReady) == StorageSilos + routingSilos),
                $"all pods are ready after the step '{name}'", TimeSpan.FromMinutes(4), _stop.Token);
            await load.WaitForOrdersAsync(_stop.Token);
            output.WriteLine($"{name}: {watch.Elapsed.TotalSeconds:0} s; so far {load}");
        }
    }

    private Task<TimeSpan> WaitForReportAsync(Kubelet kubelet, Sandbox client, int orders) => Wait.UntilAsync(
        async () => (await RunAsync(kubelet, client, Programs.Doozer, "get", "/orders/north")).Output.Trim() == $"{orders}",
        $"the reminder has reported the client's {orders} orders", TimeSpan.FromMinutes(2), _stop.Token);

    /// <summary>Places an order and runs a step while the lock of the reports is held, so that the reminder remains.</summary>
    private async Task WithUnreportedOrderAsync(Kubelet kubelet, Sandbox client, int number, Func<Task> step)
    {
        string[] command = [Programs.Doozer, "lock", "reports", "--", "sh", "-c", "echo held; exec cat"];
        using var auditor = Programs.Start(
            client.Wrapper[0], [.. client.Wrapper[1..], .. command], _root, Uri, SecretOf(kubelet));
        Assert.Equal("held", await auditor.StandardOutput.ReadLineAsync().WaitAsync(TestTimes.Hang));
        await RequireClientOrderAsync(kubelet, client, number);
        await step();
        auditor.StandardInput.Close();
        await auditor.WaitForExitAsync().WaitAsync(TestTimes.Hang);
    }

    private static async Task RequireClientOrderAsync(Kubelet kubelet, Sandbox client, int number)
    {
        var result = await RunAsync(kubelet, client, Programs.EmbeddedSampleClient);
        Assert.True(result.Output.Contains($"Placed order {number}.", StringComparison.Ordinal), $"the client failed: {result}");
    }

    private static Dictionary<string, string> SecretOf(Kubelet kubelet) =>
        kubelet.Pods.First().Container.Environment.Where(variable => variable.Key == "DOOZER_SECRET_FILE").ToDictionary();

    private static Task<ProgramResult> RunAsync(Kubelet kubelet, Sandbox client, params string[] command) => Programs.RunAsync(
        client.Wrapper[0], [.. client.Wrapper[1..], .. command], uri: Uri, environment: SecretOf(kubelet), seconds: 120);
}
