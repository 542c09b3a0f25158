using Orleans.Doozer.SystemTests.Documentation;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>
/// Runs the shell blocks of the Kubernetes page on a copy of the shipped files. It replaces the namespace, and turns
/// <c>kubectl exec</c>, which needs a real kubelet, into a command in the pod's sandbox.
/// </summary>
internal sealed class Operator(ControlPlane api, string space)
{
    private const string Page = "docs/operations/kubernetes.md";

    private const string Prelude = """
        kubectl() {
          [ "$3" = exec ] || { command kubectl "$@"; return; }
          pod=$4; shift 5
          sh "$ROOT/$pod.exec" "$@"
        }

        """;

    /// <summary>Copies the shipped files, and changes the settings as the page describes.</summary>
    public async Task PrepareAsync()
    {
        await ShellAsync($"mkdir silo && cp -r {Programs.Root}/silo/kubernetes silo/");
        await EditAsync("cluster", "namespace: doozer", $"namespace: {space}");
        await EditAsync("cluster", "newName: orleans-doozer", "newName: registry.example/doozer");
        await EditAsync("cluster", "value: 10Gi", "value: 2Gi");
        await EditAsync("cluster", "# - { op", "- { op");
    }

    public async Task EditAsync(string overlay, string old, string replacement)
    {
        var file = Path.Combine(api.Root, "silo/kubernetes", overlay, "kustomization.yaml");
        var text = await File.ReadAllTextAsync(file);
        Assert.Contains(old, text, StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, text.Replace(old, replacement, StringComparison.Ordinal));
    }

    /// <summary>Runs the block of a section. A new namespace enforces the restricted Pod Security Standard.</summary>
    public Task FollowAsync(string heading) => ShellAsync(Assert.Single(Manual.Blocks(Manual.Section(Page, heading), "sh"))
        .Replace("-n doozer ", $"-n {space} ", StringComparison.Ordinal)
        .Replace("|| break", "|| exit", StringComparison.Ordinal)
        .Replace(
            "create namespace doozer",
            $"create namespace {space}; kubectl label namespace {space} pod-security.kubernetes.io/enforce=restricted",
            StringComparison.Ordinal));

    /// <summary>Runs a script that stops at its first failure, and returns its output.</summary>
    public async Task<string> ShellAsync(string script)
    {
        var environment = new Dictionary<string, string>
        {
            ["PATH"] = $"{ControlPlane.Tools}:{Path.GetDirectoryName(Programs.Doozer)}:{Path.GetDirectoryName(Programs.Doozerd)}"
                + ":/usr/sbin:/usr/bin:/sbin:/bin",
            ["KUBECONFIG"] = api.Kubeconfig,
            ["KUBECACHEDIR"] = Path.Combine(api.Root, "cache"),
            ["ROOT"] = api.Root,
        };
        var result = await Programs.RunAsync(
            "/bin/sh", ["-ec", $"cd $ROOT\n{Prelude}{script}"], environment: environment, seconds: 600);
        Assert.True(
            result.ExitCode == 0, $"{script}\nexited with {result.ExitCode}: {result.Output}{result.Error}; logs in {api.Root}");
        return result.Output;
    }
}
