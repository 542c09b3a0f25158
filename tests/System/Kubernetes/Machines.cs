using System.Text.Json.Nodes;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>
/// Nine Kubernetes nodes, a1 to c3, in the zones a to c, and their storage driver. A data volume belongs to one machine, and the
/// backups' volume to one zone. The annotation <c>down=true</c> switches a machine off for good, and <c>unattachable=true</c>
/// on a claim keeps new pods from mounting its volume.
/// </summary>
internal sealed class Machines(ControlPlane api)
{
    private const string Zone = "topology.kubernetes.io/zone";
    private const string Host = "kubernetes.io/hostname";
    private readonly HashSet<string> _down = [];
    private readonly HashSet<string> _unattachable = [];

    public static string FolderOf(ControlPlane api, string volume) =>
        Directory.CreateDirectory(Path.Combine(api.Root, "volumes", volume)).FullName;

    public bool IsDown(string machine) => _down.Contains(machine);

    public bool IsUnattachable(string claim) => _unattachable.Contains(claim);

    public async Task CreateAsync()
    {
        await api.SendAsync(HttpMethod.Post, "/apis/storage.k8s.io/v1/storageclasses", """
            {"metadata": {"name": "standard", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"} },
             "provisioner": "example.com/drill", "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": true}
            """);
        foreach (var name in "abc".SelectMany(_ => "123", (zone, number) => $"{zone}{number}"))
        {
            // The scheduler prefers the large machines of zone a, so only the manifests keep the voters apart.
            var size = name[0] == 'a' ? 64 : 3;
            await api.SendAsync(HttpMethod.Post, "/api/v1/nodes", $$"""
                {"metadata": {"name": "{{name}}", "labels": {"{{Host}}": "{{name}}", "{{Zone}}": "{{name[0]}}"} },
                 "status": {"capacity": {"cpu": "{{size}}", "memory": "{{size}}Gi", "pods": "110"},
                            "conditions": [{"type": "Ready", "status": "True"}] } }
                """);
        }
    }

    public async Task SyncAsync()
    {
        foreach (var node in await api.ListAsync("/api/v1/nodes?resourceVersion=0"))
        {
            var name = $"{node["metadata"]!["name"]}";
            if (node["metadata"]!["annotations"]?["down"] is not null && _down.Add(name))
            {
                const string Silent = """{"status": {"conditions": [{"type": "Ready", "status": "Unknown"}] } }""";
                await api.SendAsync(HttpMethod.Patch, $"/api/v1/nodes/{name}/status", Silent);
            }
        }

        _unattachable.Clear();
        foreach (var claim in await api.ListAsync("/api/v1/persistentvolumeclaims?resourceVersion=0"))
        {
            if (claim["metadata"]!["annotations"]?["unattachable"] is not null)
            {
                _unattachable.Add($"{claim["metadata"]!["name"]}");
            }

            await ProvisionAsync(claim);
        }
    }

    private async Task ProvisionAsync(JsonNode claim)
    {
        var metadata = claim["metadata"]!;
        var capacity = claim["spec"]!["resources"]!["requests"]!;
        if (claim["status"]!["capacity"] is { } current && !JsonNode.DeepEquals(current, capacity))
        {
            var path = $"/api/v1/namespaces/{metadata["namespace"]}/persistentvolumeclaims/{metadata["name"]}/status";
            await api.SendAsync(HttpMethod.Patch, path, $$"""{"status": {"capacity": {{capacity}} } }""");
        }

        var machine = $"{metadata["annotations"]?["volume.kubernetes.io/selected-node"]}";
        if (claim["spec"]!["volumeName"] is not null || machine.Length == 0)
        {
            return;
        }

        var isLocal = $"{metadata["name"]}".StartsWith("data-", StringComparison.Ordinal);
        var (label, value) = isLocal ? (Host, machine) : (Zone, machine[..1]);
        await api.SendAsync(HttpMethod.Post, "/api/v1/persistentvolumes", $$"""
            {"metadata": {"name": "pvc-{{metadata["uid"]}}",
                          "annotations": {"pv.kubernetes.io/provisioned-by": "example.com/drill"} },
             "spec": {"capacity": {{capacity}}, "accessModes": ["ReadWriteOnce"], "local": {"path": "/unused"},
                      "storageClassName": "standard", "persistentVolumeReclaimPolicy": "Delete",
                      "claimRef": {"name": "{{metadata["name"]}}", "namespace": "{{metadata["namespace"]}}",
                                   "uid": "{{metadata["uid"]}}"},
                      "nodeAffinity": {"required": {"nodeSelectorTerms": [
                          {"matchExpressions": [{"key": "{{label}}", "operator": "In", "values": ["{{value}}"]}]}] } } } }
            """);
    }
}
