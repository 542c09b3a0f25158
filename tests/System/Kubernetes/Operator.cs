using Orleans.Doozer.SystemTests.Documentation;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Pastes the manual's blocks into a shell that continues after a failure, beside a copy of the shipped files.</summary>
internal sealed class Operator(ControlPlane api, Deployment deployment, Action<string> log)
{
    private const string Folders = "silo/kubernetes client/Samples/EmbeddedSilo/kubernetes";

    /// <summary>Gets the shell's variables, including those that the manual tells its reader to set.</summary>
    public Dictionary<string, string> Variables { get; } = new()
    {
        ["PATH"] = $"{Manual.PathOf("tests/System/Kubernetes")}:{Path.GetDirectoryName(Programs.Doozer)}:"
            + $"{Path.GetDirectoryName(Programs.Doozerd)}:/usr/sbin:/usr/bin:/sbin:/bin",
        ["KUBECONFIG"] = api.Kubeconfig,
        ["KUBECACHEDIR"] = Path.Combine(api.Root, "cache"),
        ["DRILL_ROOT"] = api.Root,
        ["DRILL_TOOLS"] = ControlPlane.Tools!,
    };

    public static string[] Blocks(string heading, string page = "kubernetes-runbooks.md") =>
        [.. Manual.Blocks(Manual.Section($"docs/operations/{page}", heading), "sh")];

    public static string Block(string heading, string page = "kubernetes-runbooks.md") => Assert.Single(Blocks(heading, page));

    public Task CopyCurrentFilesAsync() =>
        PasteAsync($"rm -rf silo client && cd {Programs.Root} && cp -r --parents {Folders}* {api.Root}");

    public Task CopyReleasedFilesAsync(string commit) =>
        PasteAsync($"rm -rf silo client && git -c safe.directory='*' -C {Programs.Root} archive {commit} {Folders} | tar -x");

    public void Edit(string old, string replacement, string name = "kustomization.yaml")
    {
        var file = Path.Combine(api.Root, deployment.Files, name);
        var text = File.ReadAllText(file);
        Assert.Contains(old, text, StringComparison.Ordinal);
        File.WriteAllText(file, text.Replace(old, replacement, StringComparison.Ordinal));
    }

    public Task<string> KubectlAsync(string arguments) => PasteAsync($"kubectl -n {deployment.Namespace} {arguments}");

    /// <summary>Pastes a block that must succeed, and returns its output.</summary>
    public async Task<string> PasteAsync(string block)
    {
        var (code, output) = await RunAsync(block);
        Assert.True(code == 0, $"{block} exited with {code}: {output}");
        return output;
    }

    /// <summary>Pastes a block that must fail for the given reason, and returns its output.</summary>
    public async Task<string> FailAsync(string block, string reason)
    {
        var (code, output) = await RunAsync(block);
        Assert.True(code != 0 && output.Contains(reason, StringComparison.Ordinal), $"{block} exited with {code}: {output}");
        return output;
    }

    /// <summary>Pastes a block, and kills its processes once it prints a text, so that they cannot clean up.</summary>
    public async Task InterruptAsync(string block, string text)
    {
        var (code, output) = await RunAsync(block, text);
        Assert.True(code == 137, $"{block} exited with {code} before it printed '{text}': {output}");
    }

    private async Task<(int Code, string Output)> RunAsync(string block, string? killAfter = null)
    {
        block = block.Replace($"runbook {deployment.Name} ", $"runbook {deployment.Namespace} ", StringComparison.Ordinal);
        log($"$ {block.Trim()}");
        using var shell = Programs.Start("/bin/bash", ["-c", $"exec 2>&1 </dev/null\n{block}"], api.Root, environment: Variables);
        var lines = new List<string>();
        try
        {
            while (await shell.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(11)) is { } line)
            {
                if (killAfter is not null && line.Contains(killAfter, StringComparison.Ordinal))
                {
                    shell.Kill(entireProcessTree: true);
                }

                log(line);
                lines.Add(line);
            }

            await shell.WaitForExitAsync();
            return (shell.ExitCode, string.Join('\n', lines));
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }
    }
}
