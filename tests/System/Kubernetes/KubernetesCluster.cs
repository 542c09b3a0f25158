using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>A control plane with machines, an operator and a client, for one scenario.</summary>
internal sealed class KubernetesCluster : IDisposable
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _logLock = new();
    private readonly ControlPlane _api;

    private KubernetesCluster(Deployment deployment, string root)
    {
        Deployment = deployment;
        Stop = _stop.Token;
        _api = new(root);
        Network = new(root);
        Client = Network.Add(deployment.Namespace);
        Operator = new(_api, deployment, Log);
        Writes = new(this);

        // A silo exits when Orleans declares it dead, but doozerd has no reason to exit.
        Kubelet = new(_api, Network, deployment.Namespace)
        {
            OnRestart = deployment.IsEmbedded ? pod => Log($"{pod.Name} exited with {pod.Process.ExitCode}") : null,
        };
    }

    public Deployment Deployment { get; }

    public CancellationToken Stop { get; }

    public PodNetwork Network { get; }

    public Sandbox Client { get; }

    public Operator Operator { get; }

    public Kubelet Kubelet { get; }

    public WriteLoad Writes { get; }

    public string Root => _api.Root;

    public string SecretFile => Path.Combine(SecretVolume.FolderOf(_api, Deployment.Name), "secret");

    public Dictionary<string, string> Credentials => new() { ["DOOZER_SECRET_FILE"] = SecretFile };

    /// <summary>Runs a scenario. After a failure, the logs and the operator's transcript remain.</summary>
    public static async Task RunAsync(Deployment deployment, Action<string> report, Func<KubernetesCluster, Task> scenario)
    {
        Skip.If(ControlPlane.Tools is null, "DOOZER_TEST_KUBERNETES must name the folder of kube-apiserver; see .ci/scheduled");
        Skip.IfNot(Environment.IsPrivilegedProcess, "network namespaces need root");
        var root = Directory.CreateTempSubdirectory("doozer-kubernetes-").FullName;
        report($"logs in {root}");
        using (var cluster = new KubernetesCluster(deployment, root))
        {
            await cluster.RunAsync(scenario);
            report(await File.ReadAllTextAsync(Path.Combine(root, "operator.log")));
        }

        Directory.Delete(root, recursive: true);
    }

    public void Log(string line)
    {
        lock (_logLock)
        {
            File.AppendAllText(Path.Combine(Root, "operator.log"), $"{_clock.Elapsed.TotalSeconds,4:0} {line}\n");
        }
    }

    public Task<string> InstallAsync() => Operator.PasteAsync(Operator.Block("Install", Deployment.Page));

    /// <summary>Returns the IDs of the processes of all nodes and silos, which change with any restart.</summary>
    public List<int> ListProcesses() => [.. Kubelet.Pods.Select(pod => pod.Process.Id).Order()];

    public async Task<string> FindVolumeAsync(string claim) =>
        Machines.FolderOf(_api, await Operator.KubectlAsync($"get pvc {claim} -o jsonpath={{..volumeName}}"));

    /// <summary>Switches off the machine of a storage pod, and returns its name.</summary>
    public async Task<string> KillMachineAsync(int pod)
    {
        var machine = await Operator.KubectlAsync($"get pod {Deployment.Pod(pod)} -o jsonpath={{.spec.nodeName}}");
        await Operator.KubectlAsync($"annotate node {machine} down=true");
        await Operator.KubectlAsync($"wait --for=condition=Ready=False pod/{Deployment.Pod(pod)} --timeout=2m");
        return machine;
    }

    /// <summary>Sets whether new pods can mount a storage pod's volume. A pod that runs keeps it.</summary>
    public Task<string> SetAttachableAsync(int pod, bool isAttachable) =>
        Operator.KubectlAsync($"annotate pvc data-{Deployment.Pod(pod)} unattachable{(isAttachable ? "-" : "=true")}");

    /// <summary>Restarts a storage pod on its machine, which can no longer attach the pod's volume.</summary>
    public async Task DetachAsync(int pod)
    {
        await SetAttachableAsync(pod, isAttachable: false);
        await Operator.KubectlAsync($"delete pod {Deployment.Pod(pod)}");
        var reason = $"get pod {Deployment.Pod(pod)} --ignore-not-found -o jsonpath={{..waiting.reason}}";
        await Wait.UntilAsync(
            async () => await Operator.KubectlAsync(reason) == "ContainerCreating", "the pod waits for its volume", stop: Stop);
    }

    /// <summary>Runs a program in the client's pod.</summary>
    public Task<ProgramResult> RunClientAsync(params string[] command) => Programs.RunAsync(
        Client.Wrapper[0], [.. Client.Wrapper[1..], .. command], uri: Deployment.Uri, environment: Credentials, seconds: 120);

    public async Task<string> DoozerAsync(params string[] arguments)
    {
        var result = await RunClientAsync([Programs.Doozer, .. arguments]);
        Assert.True(result.ExitCode == 0, $"doozer {string.Join(' ', arguments)}: {result}");
        return result.Output;
    }

    public void Dispose()
    {
        Kubelet.Dispose();
        _api.Dispose();
        Network.Dispose();
        _stop.Dispose();
    }

    private async Task RunAsync(Func<KubernetesCluster, Task> scenario)
    {
        await _api.StartAsync(Network.Gateway, Deployment.NameSeconds);
        await Operator.PasteAsync("mkdir busybox && \"$(command -v busybox)\" --install -s busybox");
        await Operator.CopyCurrentFilesAsync();
        Operator.Variables["NAMESPACE"] = Deployment.Namespace;
        var running = Kubelet.RunAsync(Stop);
        var first = await Task.WhenAny(running, RunWhenSchedulableAsync());
        await _stop.CancelAsync();
        await running;
        await first;

        async Task RunWhenSchedulableAsync()
        {
            await Wait.UntilAsync(
                async () => (await _api.ListAsync("/api/v1/nodes")).Count(node => node["spec"]!["taints"] is null) == 9,
                "all machines accept pods", TimeSpan.FromMinutes(4), Stop);
            await scenario(this);
        }
    }
}
