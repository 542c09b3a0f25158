extern alias doozerd;

using doozerd::Doozer.Silo;
using Orleans.Doozer.Server;
using YamlDotNet.RepresentationModel;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Checks the Kubernetes manifest without a cluster: doozerd's settings and how the nodes discover each other.</summary>
public sealed class ManifestTests
{
    private static readonly YamlStream Manifest = Read();

    [Fact]
    public void Manifest_Nodes_StartTogetherAndNameEachOther()
    {
        var (service, set) = (Find("Service"), Find("StatefulSet"));
        var (name, replicas) = (Text(set, "metadata", "name"), int.Parse(Text(set, "spec", "replicas"), System.Globalization.CultureInfo.InvariantCulture));

        Assert.Equal(("Parallel", "true", "None"), (Text(set, "spec", "podManagementPolicy"), Text(service, "spec", "publishNotReadyAddresses"), Text(service, "spec", "clusterIP")));
        Assert.Equal(Text(service, "metadata", "name"), Text(set, "spec", "serviceName"));

        var container = ((YamlSequenceNode)Node(set, "spec", "template", "spec", "containers")).Children[0];
        var args = ((YamlSequenceNode)Node(container, "args"))
            .Select(arg => $"{arg}".Replace("$(NAME)", $"{name}-1", StringComparison.Ordinal))
            .Select(arg => arg.Replace("$(DOMAIN)", Text(service, "metadata", "name"), StringComparison.Ordinal)).ToArray();
        var result = SiloCommandLine.Create().Parse(args);
        Assert.Empty(result.Errors);
        var given = new GivenSettings(result, TestSettings.Of());
        var own = given.Text(Setting.Advertise)!;
        var nodes = given.GetList(Setting.Peers)!;
        Assert.Equal(Enumerable.Range(0, replicas).Select(number => $"{name}-{number}.{Text(service, "metadata", "name")}"), nodes);
        Assert.Contains(HostAddress.Parse("-l", own, 8046), nodes.Select(node => HostAddress.Parse("-a", node, 8046)));

        // Port forwarding connects to the pod's loopback address.
        Assert.Equal("0.0.0.0:8046", given.Text(Setting.Listen));
        Assert.Equal("0.0.0.0:8000", given.Text(Setting.Web));
    }

    /// <summary>A job that omits stores still succeeds, and a restore from its backup starts them empty.</summary>
    [Fact]
    public void Manifest_NightlyBackup_SavesAllStores()
    {
        var manifest = File.ReadAllText(Path.Combine(Programs.Root, "silo/kubernetes/jobs/backup.yaml"));

        Assert.Contains("command: [doozer, backup, --all,", manifest, StringComparison.Ordinal);
    }

    /// <summary>Users who write their own manifest rely on the manual.</summary>
    [Fact]
    public void Manual_AboutKubernetes_NamesWhatTheManifestNeeds()
    {
        var sentences = File.ReadAllText(Path.Combine(Programs.Root, "docs/operations/kubernetes.md"));

        Assert.Contains($"`podManagementPolicy: {Text(Find("StatefulSet"), "spec", "podManagementPolicy")}`", sentences, StringComparison.Ordinal);
        Assert.Contains($"`publishNotReadyAddresses: {Text(Find("Service"), "spec", "publishNotReadyAddresses")}`", sentences, StringComparison.Ordinal);
    }

    private static YamlStream Read()
    {
        var stream = new YamlStream();
        using var text = File.OpenText(Path.Combine(Programs.Root, "silo/kubernetes/base/nodes.yaml"));
        stream.Load(text);
        return stream;
    }

    private static YamlNode Find(string kind) => Manifest.Documents.Select(document => document.RootNode).Single(node => Text(node, "kind") == kind);

    private static YamlNode Node(YamlNode node, params string[] keys) => keys.Aggregate(node, (parent, key) => parent[key]);

    private static string Text(YamlNode node, params string[] keys) => $"{Node(node, keys)}";
}
