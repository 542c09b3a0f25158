using System.Text.Json.Nodes;

namespace Doozer.Demo;

/// <summary>The doozerd processes of a cluster on this machine.</summary>
internal sealed class LocalCluster : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly string[] _addresses;

    public LocalCluster(string doozerd, PortBlock[] ports, string directory)
    {
        _addresses = [.. ports.Select(block => $"127.0.0.1:{block.Client}")];
        WebUI = new Uri($"http://127.0.0.1:{ports[0].Web}");
        Nodes = [.. ports.Select(CreateNode)];

        ChildProcess CreateNode(PortBlock block, int index) => new(
            doozerd, directory,
            [
                "--listen", _addresses[index], "--attach", string.Join(',', _addresses), "--web", $"127.0.0.1:{block.Web}",
                "--temporary",
            ]);
    }

    public IReadOnlyList<ChildProcess> Nodes { get; }

    public Uri WebUI { get; }

    public string ConnectionString => "doozer:?" + string.Join('&', _addresses.Select(address => $"ca={address}"));

    /// <summary>Starts the nodes that are not running, and waits until all nodes vote.</summary>
    public async Task StartAsync(CancellationToken stop)
    {
        foreach (var node in Nodes.Where(node => !node.IsStarted))
        {
            node.Start();
        }

        await Poll.UntilAsync("all nodes to become voters", AllVoteAsync, stop);

        async Task<bool> AllVoteAsync()
        {
            foreach (var node in Nodes)
            {
                node.ThrowIfExited();
            }

            var roles = await ReadRolesAsync(stop);
            return roles.Values.Count(role => role is "leader" or "voter") == Nodes.Count;
        }
    }

    /// <summary>Returns the index of the leader.</summary>
    public async Task<int> FindLeaderAsync(CancellationToken stop)
    {
        var leader = -1;
        await Poll.UntilAsync("a leader", HasLeaderAsync, stop);
        return leader;

        async Task<bool> HasLeaderAsync()
        {
            var roles = await ReadRolesAsync(stop);
            leader = Array.FindIndex(_addresses, address => roles.GetValueOrDefault(address) == "leader");
            return leader >= 0;
        }
    }

    public void Dispose()
    {
        foreach (var node in Nodes)
        {
            node.Dispose();
        }

        _http.Dispose();
    }

    /// <summary>Returns the role of each healthy node by its address.</summary>
    private async Task<Dictionary<string, string?>> ReadRolesAsync(CancellationToken stop)
    {
        var cluster = JsonNode.Parse(await _http.GetStringAsync(new Uri(WebUI, "api/cluster"), stop))!;
        return cluster["nodes"]!.AsArray()
            .Where(node => (string?)node!["state"] == "healthy")
            .ToDictionary(node => (string)node!["address"]!, node => (string?)node!["clusterRole"]);
    }
}
