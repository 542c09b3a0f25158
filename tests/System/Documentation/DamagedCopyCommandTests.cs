using System.Text.RegularExpressions;
using Orleans.Doozer.SystemTests.Kubernetes;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>Runs the manual's commands that delete <c>damaged-copy</c> in each shipped deployment.</summary>
[Collection(nameof(ControlPlane))]
public sealed class DamagedCopyCommandTests : IDisposable
{
    private const string Sample = "client/Samples/EmbeddedSilo/kubernetes";

    private static readonly string[] Blocks =
        [.. Manual.Blocks(Manual.Section("docs/operations/disk-damage.md", "Delete the damaged copy"), "sh")];

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-copy-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData("doozerd ", "silo/doozerd.service", @"doozerd -d (\S+)")]
    [InlineData("docker compose exec doozer1 doozerd ", "docker-compose.yml", "\"-d\", \"(.+?)\"")]
    [InlineData("kubectl -n doozer exec doozer-0 -- doozerd ", "silo/kubernetes/base/nodes.yaml", @"- -d\s+- (\S+)")]
    public async Task Command_OfADoozerdDeployment_DeletesOnlyTheCopy(string program, string deployment, string setting)
    {
        var data = CreateData(_root + Regex.Match(Manual.Read(deployment), setting).Groups[1].Value);
        var command = Assert.Single(Blocks, block => block.StartsWith(program, StringComparison.Ordinal));
        var arguments = command[program.Length..].Trim().Split(' ').Select(word => word.StartsWith('/') ? _root + word : word);

        var result = await Programs.RunAsync(Programs.Doozerd, [.. arguments]);

        Assert.True(result.ExitCode == 0, result.Error);
        AssertOnlyTheJournalRemains(data);
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Pod_OfTheEmbeddedSample_DeletesOnlyTheCopy()
    {
        Skip.If(ControlPlane.Tools is null, "DOOZER_TEST_KUBERNETES must name the folder of kube-apiserver; see .ci/scheduled");
        Skip.IfNot(Environment.IsPrivilegedProcess, "network namespaces need root");
        using var network = new PodNetwork(_root);
        using var api = new ControlPlane(_root);
        using var kubelet = new Kubelet(api, network, "orders");
        using var stop = new CancellationTokenSource();
        await api.StartAsync(network.Gateway);
        var person = new Operator(api, "orders");
        await person.ShellAsync($"""
            mkdir -p {Sample} && cp -r {Programs.Root}/{Sample}/on-demand {Sample}/
            kubectl create namespace orders
            kubectl label namespace orders pod-security.kubernetes.io/enforce=restricted
            kubectl -n orders wait --for=create serviceaccount/default --timeout=4m
            kubectl -n orders create -f {Sample}/on-demand/first-volume.yaml
            """);
        var claim = await person.ShellAsync("kubectl -n orders get pvc data-storage-0 -o jsonpath={.metadata.uid}");
        var folder = Regex.Match(Manual.Read($"{Sample}/storage.yaml"), @"DataDirectory\s+value: /data/(\S+)").Groups[1].Value;
        var data = CreateData(Path.Combine(_root, "volumes", $"data-storage-0-{claim}", folder));

        var running = kubelet.RunAsync(stop.Token);
        var first = await Task.WhenAny(running, person.ShellAsync(Blocks[^1]));
        await stop.CancelAsync();
        await Task.WhenAll(running, first);

        AssertOnlyTheJournalRemains(data);
    }

    private static string CreateData(string data)
    {
        var copy = Directory.CreateDirectory(Path.Combine(data, "damaged-copy")).FullName;
        File.WriteAllText(Path.Combine(copy, "journal.db"), "old");
        File.WriteAllText(Path.Combine(data, "journal.db"), "new");
        return data;
    }

    private static void AssertOnlyTheJournalRemains(string data) =>
        Assert.Equal([Path.Combine(data, "journal.db")], Directory.GetFileSystemEntries(data));
}
