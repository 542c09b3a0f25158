using Orleans.Doozer.Clustering;
using Orleans.Doozer.Security;
using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>
/// Follows the Kubernetes page with the shipped files, on a real control plane, under a load of counted writes.
/// </summary>
[Collection(nameof(ControlPlane))]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class KubernetesDrillTests(ITestOutputHelper output) : IDisposable
{
    private const string Namespace = "team-a";
    private const string Uri = "doozer:?ca=doozer-0.doozer&ca=doozer-1.doozer&ca=doozer-2.doozer";
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-kubernetes-").FullName;
    private readonly List<string> _acknowledged = [];
    private readonly CancellationTokenSource _stop = new();
    private Dictionary<string, string> _credentials = [];
    private int _attempts;

    public void Dispose() => _stop.Dispose();

    [SkippableFact]
    public async Task ShippedFiles_InstalledRolledOutDamagedAndRestored_LoseNoWrite()
    {
        Skip.If(ControlPlane.Tools is null, "DOOZER_TEST_KUBERNETES must name the folder of kube-apiserver; see .ci/scheduled");
        Skip.IfNot(Environment.IsPrivilegedProcess, "network namespaces need root");
        using (var network = new PodNetwork(_root))
        using (var api = new ControlPlane(_root))
        using (var kubelet = new Kubelet(api, network, Namespace))
        {
            await api.StartAsync(network.Gateway);
            var client = network.Add(Namespace);
            var running = kubelet.RunAsync(_stop.Token);
            var drill = RunAsync(new Operator(api, Namespace), kubelet, client);
            var first = await Task.WhenAny(running, drill);
            await _stop.CancelAsync();
            await running;
            await first;
        }

        Directory.Delete(_root, recursive: true);
    }

    private async Task RunAsync(Operator person, Kubelet kubelet, Sandbox client)
    {
        await person.PrepareAsync();
        await person.FollowAsync("Install");
        _credentials = new() { ["DOOZER_SECRET"] = kubelet.Pods.First().Container.Environment["DOOZER_SECRET"] };
        const string Settings = "{.spec.template.spec.containers[0].image} {..storage} {..storageClassName}";
        Assert.Equal(
            "registry.example/doozer:local 2Gi standard",
            await person.ShellAsync($"kubectl -n {Namespace} get statefulset doozer -o jsonpath='{Settings}'"));
        await StepAsync("first start", () => Task.CompletedTask);

        await person.EditAsync("cluster", "newTag: local", "newTag: next");
        var before = kubelet.Pods.Select(pod => pod.Sandbox.Address).ToList();
        Assert.Equal(0, await StepAsync("rollout", () => person.FollowAsync("Roll out a change")));
        Assert.Empty(kubelet.Pods.Select(pod => pod.Sandbox.Address).Intersect(before));
        await StepAsync("deleted pod", () => person.ShellAsync($"""
            kubectl -n {Namespace} delete pod doozer-2
            kubectl -n {Namespace} exec doozer-0 -- doozer status --wait
            """));
        await StepAsync("lost volume", () => person.FollowAsync("Replace a lost volume"));

        await person.FollowAsync("Back up");
        var backup = Assert.Single(Directory.GetFiles(_root, "doozer-*.backup", SearchOption.AllDirectories));
        await person.EditAsync("restore", "BACKUP", Path.GetFileName(backup));
        await person.FollowAsync("Restore a backup");
        await StepAsync("restore", () => Task.CompletedTask);

        async Task<int> StepAsync(string name, Func<Task> step)
        {
            var rejected = await WriteDuringAsync(client, step());
            await RequireAllWritesAsync(client);
            await RequireRealAddressesAsync(kubelet);
            output.WriteLine($"{name}: {rejected} writes rejected; each node has all {_acknowledged.Count} acknowledged writes");
            return rejected;
        }
    }

    /// <summary>Writes until a step has completed, and returns the number of writes that failed.</summary>
    private async Task<int> WriteDuringAsync(Sandbox client, Task step)
    {
        var rejected = 0;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        do
        {
            var name = $"{++_attempts}";
            var result = await DoozerAsync(client, Uri, "put", $"/load/{name}", "x");
            if (result.ExitCode == 0)
            {
                _acknowledged.Add(name);
            }
            else
            {
                rejected++;
                output.WriteLine($"rejected: {result.Error.Trim()}");
            }
        }
        while (!step.IsCompleted && await timer.WaitForNextTickAsync(_stop.Token));

        await step;
        return rejected;
    }

    private async Task RequireAllWritesAsync(Sandbox client)
    {
        foreach (var pod in Enumerable.Range(0, 3))
        {
            // The name server may still return the address of the previous pod.
            ProgramResult? list = null;
            await Wait.UntilAsync(
                async () => (list = await DoozerAsync(client, $"doozer:?ca=doozer-{pod}.doozer", "ls", "/load")).ExitCode == 0,
                $"doozer-{pod} lists the files",
                TimeSpan.FromMinutes(2));
            Assert.Empty(_acknowledged.Except(list!.Output.Split('\n')));
        }
    }

    private async Task RequireRealAddressesAsync(Kubelet kubelet)
    {
        var addresses = kubelet.Pods.Select(pod => pod.Sandbox.Address).Order(StringComparer.Ordinal).ToList();
        var identity = ClusterIdentity.FromSecret(_credentials["DOOZER_SECRET"]);
        using var register = new RegisterClient(TestTimes.Hang, TestTimes.Hang, TimeProvider.System, identity);
        await Wait.UntilAsync(
            async () => await register.CallAsync($"{addresses[0]}:23046", "", new ReadRequest(), _stop.Token) is ReadReply reply
                && reply.State.Rows.Values.Where(row => row.Status == (int)SiloStatus.Active)
                    .Select(row => row.Silo.Split(':')[0]).Order(StringComparer.Ordinal).SequenceEqual(addresses),
            $"the active silos are at {string.Join(", ", addresses)}; logs in {_root}");
    }

    private Task<ProgramResult> DoozerAsync(Sandbox client, string uri, params string[] arguments) => Programs.RunAsync(
        client.Wrapper[0], [.. client.Wrapper[1..], Programs.Doozer, .. arguments], uri: uri, environment: _credentials);
}
