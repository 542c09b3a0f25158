using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>A pod that the stand-in kubelet runs.</summary>
internal sealed record RunningPod(string Name, Sandbox Sandbox, Container Container, Process Process)
{
    /// <summary>Gets or sets the status that was last reported.</summary>
    public string? Status { get; set; }

    public bool IsReady { get; set; }

    public int FailedProbes { get; set; }

    /// <summary>Gets or sets the readiness probe in flight, which must not delay the other pods.</summary>
    public Task<bool>? Probe { get; set; }

    public bool IsStopping { get; set; }

    /// <summary>Gets whether the pod is never restarted, like that of a job.</summary>
    public bool RunsOnce { get; init; }

    public required IReadOnlyList<string> Claims { get; init; }

    /// <summary>Gets whether the pod's volumes are mounted, which they stay while its container restarts.</summary>
    public bool HoldsVolumes => !RunsOnce || !Process.HasExited;
}

/// <summary>
/// Stands in for the kubelets of one namespace. It runs each scheduled pod as a process in a network namespace with a new
/// address, and reports its readiness. It enforces no security context, and acts on no liveness probe. Like some storage
/// drivers, it mounts a volume in only one pod at a time.
/// </summary>
internal sealed class Kubelet(ControlPlane api, PodNetwork network, string space) : IDisposable
{
    private const int FailureThreshold = 3;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400);
    private readonly Machines _machines = new(api);
    private readonly ConcurrentDictionary<string, RunningPod> _pods = new();
    private readonly Dictionary<string, Sandbox> _sandboxes = [];
    private readonly Dictionary<string, Process> _ephemeralContainers = [];

#pragma warning disable CA5359 // A kubelet does not verify the certificate of a probed pod.
    private readonly HttpClient _probes = new(
        new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true }, UseProxy = false })
    {
        Timeout = TimeSpan.FromSeconds(3),
    };
#pragma warning restore CA5359

    /// <summary>Gets the running pods, except those of jobs.</summary>
    public IEnumerable<RunningPod> Pods => _pods.Values.Where(pod => !pod.Process.HasExited && !pod.IsStopping && !pod.RunsOnce);

    /// <summary>Gets or sets the callback for a container that is restarted. Without it, an exit fails the test.</summary>
    public Action<RunningPod>? OnRestart { get; set; }

    /// <summary>Runs pods until canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await _machines.CreateAsync();
        while (!stop.IsCancellationRequested)
        {
            await _machines.SyncAsync();
            await SecretVolume.UpdateAllAsync(api, space);
            var pods = await api.ListAsync($"/api/v1/namespaces/{space}/pods?fieldSelector=spec.nodeName!=");
            foreach (var deleted in _sandboxes.Keys.Except(pods.Select(pod => $"{pod["metadata"]!["uid"]}")).ToList())
            {
                Remove(deleted);
            }

            foreach (var pod in pods)
            {
                await SyncAsync(pod);
            }

            await Task.Delay(Interval, stop).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <summary>Runs a probe of a pod's container, such as <c>livenessProbe</c>.</summary>
    public async Task<bool> ProbeAsync(RunningPod running, string kind)
    {
        var pod = await api.GetAsync($"/api/v1/namespaces/{space}/pods/{running.Name}");
        return await ProbeAsync(pod!, running.Sandbox.Address, kind);
    }

    public void Dispose() => _probes.Dispose();

    private static List<string> ClaimsOf(JsonNode pod) =>
    [
        .. Container.ItemsOf(pod["spec"]!["volumes"]).Select(volume => $"{volume["persistentVolumeClaim"]?["claimName"]}")
            .Where(claim => claim.Length > 0),
    ];

    private async Task SyncAsync(JsonNode pod)
    {
        var (name, id) = ($"{pod["metadata"]!["name"]}", $"{pod["metadata"]!["uid"]}");
        var path = $"/api/v1/namespaces/{space}/pods/{name}";
        if (_machines.IsDown($"{pod["spec"]!["nodeName"]}"))
        {
            // A dead kubelet never confirms a deletion, so the pod remains.
            if (Remove(id))
            {
                const string NotReady = """{"status": {"conditions": [{"type": "Ready", "status": "False"}] } }""";
                await api.SendAsync(HttpMethod.Patch, $"{path}/status", NotReady);
            }
        }
        else if (pod["metadata"]!["deletionTimestamp"] is not null)
        {
            await DeleteAsync(id, path, pod["metadata"]!["deletionTimestamp"]!.GetValue<DateTimeOffset>());
        }
        else if (_pods.TryGetValue(id, out var running))
        {
            await ReportAsync(pod, running, path);
            if (running.Process.HasExited && !running.RunsOnce && OnRestart is not null)
            {
                OnRestart(running);
                _pods[id] = Start(pod, name, running.Sandbox, running.Container);
            }
        }
        else
        {
            await CreateAsync(pod, name, id, path);
        }
    }

    private async Task CreateAsync(JsonNode pod, string name, string id, string path)
    {
        var definition = pod["spec"]!["containers"]!.AsArray().Single()!;
        if (!ClaimsOf(pod).TrueForAll(CanMount))
        {
            await ReportWaitingAsync(definition, path, "ContainerCreating");
            return;
        }

        if (Image.Find($"{definition["image"]}", api.Root) is null)
        {
            await ReportWaitingAsync(definition, path, "ImagePullBackOff");
            return;
        }

        if (!_sandboxes.TryGetValue(id, out var sandbox))
        {
            sandbox = network.Add(space);
            _sandboxes[id] = sandbox;
        }

        // The container's variables may refer to its address.
        pod["status"]!["podIP"] = sandbox.Address;
        if (await Container.ReadAsync(api, pod, definition) is { } container)
        {
            _pods[id] = Start(pod, name, sandbox, container);
        }
    }

    private bool CanMount(string claim) =>
        !_machines.IsUnattachable(claim) && !_pods.Values.Any(pod => pod.HoldsVolumes && pod.Claims.Contains(claim));

    private Task<JsonNode?> ReportWaitingAsync(JsonNode container, string path, string reason) => api.SendAsync(
        HttpMethod.Patch, $"{path}/status", $$"""
            {"status": {"containerStatuses": [{"name": "{{container["name"]}}",
                                               "state": {"waiting": {"reason": "{{reason}}"} } }] } }
            """);

    /// <summary>Starts the pod's new ephemeral containers, and returns the status of each.</summary>
    private async Task<List<string>> SyncEphemeralContainersAsync(JsonNode pod, RunningPod running)
    {
        List<string> statuses = [];
        foreach (var definition in Container.ItemsOf(pod["spec"]!["ephemeralContainers"]))
        {
            var name = $"{running.Name}.{definition["name"]}";
            if (!_ephemeralContainers.TryGetValue(name, out var process))
            {
                var container = await Container.ReadAsync(api, pod, definition);
                Assert.True(container is not null, $"the image of {name} is missing");
                process = StartProcess(name, running.Sandbox, container);
                _ephemeralContainers[name] = process;
            }

            var state = process.HasExited ? $$"""{"terminated": {"exitCode": {{process.ExitCode}} } }""" : """{"running": {} }""";
            statuses.Add($$"""{"name": "{{definition["name"]}}", "state": {{state}} }""");
        }

        return statuses;
    }

    private RunningPod Start(JsonNode pod, string name, Sandbox sandbox, Container container)
    {
        var host = $"{pod["spec"]!["hostname"] ?? name}";
        var fullName = pod["spec"]!["subdomain"] is { } subdomain ? $"{host}.{subdomain}.{space}.svc.cluster.local " : "";
        sandbox.WriteHosts($"{sandbox.Address} {fullName}{host}");
        return new(name, sandbox, container, StartProcess(name, sandbox, container))
        {
            RunsOnce = $"{pod["spec"]!["restartPolicy"]}" == "Never",
            Claims = ClaimsOf(pod),
        };
    }

    private Process StartProcess(string name, Sandbox sandbox, Container container)
    {
        WriteExecScript(name, sandbox, container);
        var process = Programs.Start(
            "/bin/sh",
            ["-c", $"exec sh {api.Root}/{name}.exec \"$@\" >>{api.Root}/{name}.log 2>&1 </dev/null", "sh", .. container.Command],
            sandbox.Folder);
        File.WriteAllText(Path.Combine(api.Root, $"{name}.pid"), $"{process.Id}");
        return process;
    }

    /// <summary>Writes the script that runs its arguments like <c>kubectl exec</c>.</summary>
    private void WriteExecScript(string name, Sandbox sandbox, Container container)
    {
        var words = sandbox.Wrapper.Append("env").Append($"--chdir={container.WorkingDirectory}").Concat(
            container.Environment.Select(variable => $"{variable.Key}={variable.Value}"));
        File.WriteAllText(
            Path.Combine(api.Root, $"{name}.exec"), $"exec {string.Join(' ', words.Select(word => $"'{word}'"))} \"$@\"\n");
    }

    private async Task DeleteAsync(string id, string path, DateTimeOffset deadline)
    {
        if (_pods.TryGetValue(id, out var running) && !running.Process.HasExited)
        {
            if (!running.IsStopping)
            {
                running.IsStopping = true;
                running.Process.Signal("TERM");
            }
            else if (TimeProvider.System.GetUtcNow() > deadline)
            {
                running.Process.Kill();
            }

            return;
        }

        Remove(id);
        await api.SendAsync(HttpMethod.Delete, path, $$"""{"gracePeriodSeconds": 0, "preconditions": {"uid": "{{id}}"} }""");
    }

    /// <summary>Kills a pod's processes, and returns whether it had been started.</summary>
    private bool Remove(string id)
    {
        if (_sandboxes.Remove(id, out var sandbox))
        {
            network.Remove(sandbox);
        }

        if (!_pods.TryRemove(id, out var running))
        {
            return false;
        }

        File.Delete(Path.Combine(api.Root, $"{running.Name}.exec"));
        return true;
    }

    private async Task UpdateReadinessAsync(JsonNode pod, RunningPod running)
    {
        running.Probe ??= ProbeAsync(pod, running.Sandbox.Address, "readinessProbe");
        if (!running.Probe.IsCompleted)
        {
            return;
        }

        var hasPassed = await running.Probe;
        running.Probe = null;
        running.FailedProbes = hasPassed ? 0 : running.FailedProbes + 1;
        running.IsReady = hasPassed || (running.IsReady && running.FailedProbes < FailureThreshold);
    }

    private async Task ReportAsync(JsonNode pod, RunningPod running, string path)
    {
        var phase = "Running";
        await UpdateReadinessAsync(pod, running);
        if (running.Process.HasExited)
        {
            Assert.True(running.RunsOnce || OnRestart is not null, $"{running.Name} exited with {running.Process.ExitCode}");
            running.IsReady = false;
            if (running.RunsOnce)
            {
                phase = running.Process.ExitCode == 0 ? "Succeeded" : "Failed";
            }
        }

        var address = running.Sandbox.Address;
        var container = pod["spec"]!["containers"]![0]!;
        var state = phase == "Running" ? "running" : "terminated";
        var ephemeral = string.Join(", ", await SyncEphemeralContainersAsync(pod, running));
        var status = $$"""
            {"status": {"phase": "{{phase}}", "podIP": "{{address}}", "podIPs": [{"ip": "{{address}}"}],
                        "containerStatuses": [{"name": "{{container["name"]}}", "state": {"{{state}}": {} },
                                               "ready": {{(running.IsReady ? "true" : "false")}} }],
                        "ephemeralContainerStatuses": [{{ephemeral}}],
                        "conditions": [{"type": "Ready", "status": "{{running.IsReady}}"}] } }
            """;
        if (status != running.Status && await api.SendAsync(HttpMethod.Patch, $"{path}/status", status) is not null)
        {
            running.Status = status;
        }
    }

    private async Task<bool> ProbeAsync(JsonNode pod, string address, string kind)
    {
        var container = pod["spec"]!["containers"]![0]!;
        if (container[kind]?["httpGet"] is not { } probe)
        {
            return true;
        }

        var port = container["ports"]!.AsArray().Single(port => $"{port!["name"]}" == $"{probe["port"]}")!["containerPort"];
        try
        {
            using var response = await _probes.GetAsync(new Uri($"{probe["scheme"]}://{address}:{port}{probe["path"]}"));
            return response.IsSuccessStatusCode;
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            // The node does not listen yet, or does not answer in time.
            return false;
        }
    }
}
