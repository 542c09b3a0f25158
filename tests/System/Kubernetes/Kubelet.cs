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

    public bool IsStopping { get; set; }

    /// <summary>Gets whether the pod is never restarted, like that of a job.</summary>
    public bool RunsOnce { get; init; }
}

/// <summary>
/// Stands in for the scheduler and the kubelet of one namespace. It runs each pod as a process in a network namespace with a new
/// address, and reports its readiness. It enforces no security context, and acts on no liveness probe.
/// </summary>
internal sealed class Kubelet(ControlPlane api, PodNetwork network, string space) : IDisposable
{
    private const string Node = "drill";
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private readonly ConcurrentDictionary<string, RunningPod> _pods = new();
    private readonly Dictionary<string, Sandbox> _sandboxes = [];

#pragma warning disable CA5359 // A kubelet does not verify the certificate of a probed pod.
    private readonly HttpClient _probes = new(
        new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true }, UseProxy = false })
    {
        Timeout = TimeSpan.FromSeconds(3),
    };
#pragma warning restore CA5359

    public IEnumerable<RunningPod> Pods => _pods.Values.Where(pod => !pod.Process.HasExited && !pod.IsStopping);

    /// <summary>Gets the callback for a container that exited and is restarted. Without it, an exit fails the test.</summary>
    public Action<RunningPod>? OnRestart { get; init; }

    /// <summary>Runs pods until canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await api.SendAsync(HttpMethod.Post, "/api/v1/nodes", $$"""{"metadata": {"name": "{{Node}}"} }""");
        while (!stop.IsCancellationRequested)
        {
            foreach (var pod in (await api.GetAsync($"/api/v1/namespaces/{space}/pods"))!["items"]!.AsArray())
            {
                await SyncAsync(pod!);
            }

            foreach (var secret in Pods.SelectMany(pod => pod.Container.Secrets).Distinct())
            {
                await secret.UpdateAsync(api);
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

    private async Task SyncAsync(JsonNode pod)
    {
        var (name, id) = ($"{pod["metadata"]!["name"]}", $"{pod["metadata"]!["uid"]}");
        var path = $"/api/v1/namespaces/{space}/pods/{name}";
        if (pod["metadata"]!["deletionTimestamp"] is not null)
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
        if (!_sandboxes.TryGetValue(id, out var sandbox))
        {
            sandbox = network.Add(space);
            _sandboxes[id] = sandbox;
        }

        // The container's variables may refer to its address.
        pod["status"]!["podIP"] = sandbox.Address;
        if (await Container.ReadAsync(api, pod) is { } container)
        {
            var binding = $$"""{"metadata": {"name": "{{name}}"}, "target": {"name": "{{Node}}"} }""";
            await api.SendAsync(HttpMethod.Post, $"{path}/binding", binding);
            _pods[id] = Start(pod, name, sandbox, container);
        }
    }

    private RunningPod Start(JsonNode pod, string name, Sandbox sandbox, Container container)
    {
        var host = $"{pod["spec"]!["hostname"] ?? name}";
        var fullName = pod["spec"]!["subdomain"] is { } subdomain ? $"{host}.{subdomain}.{space}.svc.cluster.local " : "";
        sandbox.WriteHosts($"{sandbox.Address} {fullName}{host}");
        WriteExecScript(name, sandbox, container);
        var process = Programs.Start(
            "/bin/sh",
            ["-c", $"exec \"$@\" >>{api.Root}/{name}.log 2>&1", "sh", .. sandbox.Wrapper, .. container.Command],
            sandbox.Folder,
            environment: container.Environment);
        return new(name, sandbox, container, process) { RunsOnce = $"{pod["spec"]!["restartPolicy"]}" == "Never" };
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

        _pods.TryRemove(id, out _);
        if (_sandboxes.Remove(id, out var sandbox))
        {
            network.Remove(sandbox);
        }

        await api.SendAsync(HttpMethod.Delete, path, $$"""{"gracePeriodSeconds": 0, "preconditions": {"uid": "{{id}}"} }""");
    }

    private async Task ReportAsync(JsonNode pod, RunningPod running, string path)
    {
        var phase = "Running";
        if (running.Process.HasExited && (running.RunsOnce || OnRestart is null))
        {
            var isFinishedJob = running.RunsOnce && running.Process.ExitCode == 0;
            Assert.True(isFinishedJob, $"{running.Name} exited with {running.Process.ExitCode}; logs in {api.Root}");
            phase = "Succeeded";
        }

        var address = running.Sandbox.Address;
        running.IsReady = phase == "Running" && await ProbeAsync(pod, address, "readinessProbe");
        var status = $$"""
            {"status": {"phase": "{{phase}}", "podIP": "{{address}}", "podIPs": [{"ip": "{{address}}"}],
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
