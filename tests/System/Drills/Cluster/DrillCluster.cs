using System.Text.Json;
using System.Text.Json.Nodes;
using Doozer.Cli.Cluster;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The processes of a drill, on any host, and the ways to reach them.</summary>
internal sealed class DrillCluster : IAsyncDisposable
{
    private readonly ScratchDirectory _root;
    private readonly NetworkLab? _network;
    private readonly MembershipView _membership;
    private readonly string _encryptionKey = EncryptionKeys.Generate();
    private readonly NodePlan _plan;

    /// <summary>Creates the cluster without starting its members.</summary>
    public DrillCluster(Setup setup, Hosts hosts)
    {
        Role[] roles =
        [
            .. Enumerable.Repeat(Role.Storage, setup.Nodes),
            .. Enumerable.Repeat(Role.Routing, hosts.HasFlag(Hosts.Routing) ? setup.RoutingSilos : 0),
            .. Enumerable.Repeat(Role.OrleansClient, setup.OrleansClients),
        ];
        _network = setup.HasNetwork ? new(roles.Length) : null;
        _root = new();
        Setup = setup;
        Secret = hosts.HasFlag(Hosts.Secret) ? ClusterSecret.Create() : null;
        Identity = Secret is null ? null : ClusterIdentity.FromSecret(Secret);
        _membership = new(Identity);
        var addresses = _network?.Addresses
            ?? [.. Embedded.HostedSilo.TakePorts(roles.Length).Select(port => new ServerAddress("127.0.0.1", port))];
        _plan = setup.Node with
        {
            Hosts = hosts,
            Peers = [.. addresses.Take(setup.Nodes).Select(address => $"{address}")],
            OtherStores = hosts.HasFlag(Hosts.SecondStore) ? [NodePlan.SecondStore] : setup.Node.OtherStores,
        };
        foreach (var (role, address) in roles.Zip(addresses))
        {
            var member = Add(role, address);
            member.Wrapper = _network?.Wrapper(All.Count - 1) ?? [];
        }
    }

    public Setup Setup { get; }

    public Hosts Hosts => _plan.Hosts;

    /// <summary>Gets whether the nodes are an application's silos instead of doozerd.</summary>
    public bool HasSilos => !Hosts.HasFlag(Hosts.Doozerd);

    public string? Secret { get; }

    public ClusterIdentity? Identity { get; }

    /// <summary>Gets the working directory of all members, with their data and logs.</summary>
    public string Root => _root.Path;

    /// <summary>Gets or sets whether that directory is kept after disposal.</summary>
    public bool IsKept { get; set; }

    /// <summary>Gets the members, with the storage nodes first. Their indexes are the node numbers of the network.</summary>
    public List<Member> All { get; } = [];

    public List<Member> Storage => Of(Role.Storage);

    public List<Member> Silos => All.FindAll(member => member.IsSilo);

    public IReadOnlyList<ServerAddress> Addresses => Storage.ConvertAll(node => node.Address);

    public string Uri => UriOf(Storage);

    public NetworkLab Network => _network ?? throw new InvalidOperationException("This fault needs Setup.HasNetwork.");

    public static string UriOf(params IEnumerable<Member> nodes) =>
        "doozer:?" + string.Join('&', nodes.Select(node => $"ca={node.Address}"));

    public List<Member> Of(Role role) => All.FindAll(member => member.Role == role);

    /// <summary>Adds a process that connects to the cluster's URI from outside, without starting it.</summary>
    public Member AddClient(Func<NodePlan, NodePlan> configure)
    {
        var client = Add(Role.Client, new("127.0.0.1", 0));
        client.Plan = configure(client.Plan with { IsTcp = All.Count % 2 == 0 });
        return client;
    }

    /// <summary>Starts the members that do not run, one role after another, and waits until they serve.</summary>
    public async Task StartAsync()
    {
        foreach (var group in All.Where(member => !member.IsRunning).GroupBy(member => member.Role))
        {
            await Task.WhenAll(group.Select(member => member.StartAsync()));
        }
    }

    public NodeClient Connect(Member node, TimeSpan? timeout = null, string? store = null) =>
        new(node.Address, timeout) { Identity = Identity, Store = store };

    public DoozerClient ConnectClient(bool isTcp = false, string store = NodePlan.DefaultStore) =>
        DoozerClient.Connect(Uri, new() { SinglePort = isTcp, Store = store, Identity = new() { Secret = Secret } });

    /// <summary>Runs the CLI as the operator. It must succeed.</summary>
    /// <returns>Its output.</returns>
    public Task<string> RunCliAsync(string[] arguments, string? uri = null, int seconds = 60) =>
        Storage[0].RunAsync(Programs.Doozer, arguments, uri ?? Uri, seconds);

    /// <summary>Returns the output of <c>doozer status</c>. The cluster must accept writes, but may be full.</summary>
    public async Task<StatusDocument> ReadStatusAsync()
    {
        var status = JsonNode.Parse(await RunCliAsync(["status", "--json", "-t", "20s"], seconds: 120))!.AsObject();

        // The CLI's type for a provider's backlog can only be serialized.
        status.Remove("streams");
        return status.Deserialize(StatusJson.Default.StatusDocument)!;
    }

    public async Task<Member> FindLeaderAsync(CancellationToken stop)
    {
        using var poller = new StatusPoller(Addresses, Identity);
        return Storage[await poller.WaitForLeaderAsync(stop)];
    }

    /// <summary>Waits until the storage nodes that were not stopped are the caught-up voters of every store.</summary>
    public async Task AgreeAsync(TimeSpan limit, CancellationToken stop)
    {
        var nodes = Storage.FindAll(node => !node.IsStopped);
        using var poller = new StatusPoller(nodes.ConvertAll(node => node.Address), Identity);
        foreach (var (node, report) in nodes.Zip((await poller.WaitUntilAgreedAsync(limit, stop)).Reports))
        {
            node.Status = report;
        }

        foreach (var store in _plan.OtherStores)
        {
            await Wait.UntilAsync(() => AllVoteAsync(nodes, store), $"all nodes vote in the store {store}", limit, stop);
        }
    }

    /// <summary>Returns the rows of Orleans' membership table, or null if the node cannot provide them.</summary>
    public async Task<List<MembershipRow>?> ReadMembershipAsync(Member node) =>
        (await _membership.ReadAsync(node.Address))?.Rows.Values.ToList();

    public async Task<bool> IsEvictedAsync(Member silo) =>
        await ReadLiveRowsAsync([silo]) is { } rows && !rows.Exists(row => IsRowOf(silo, row));

    /// <summary>Determines whether all silos have started and are active, and no other silo is a member.</summary>
    /// <param name="victims">The members whose copy of the table may be unavailable.</param>
    public async Task<bool> HasExactMembersAsync(IReadOnlyList<Member> victims) =>
        Silos.TrueForAll(silo => silo.Process.ServingSince is not null)
        && await ReadLiveRowsAsync(victims) is { } rows
        && rows.Count == Silos.Count
        && Silos.TrueForAll(silo => rows.Exists(row => IsRowOf(silo, row) && row.Status == (int)SiloStatus.Active));

    /// <summary>Describes each member that has exited without being told to, or has run out of memory.</summary>
    public IEnumerable<string> FindCrashes() => All.Select(member => member.FindCrash()).OfType<string>();

    public void RequireRunning()
    {
        if (FindCrashes().FirstOrDefault() is { } crash)
        {
            throw new DrillFailure(crash);
        }
    }

    public async ValueTask DisposeAsync()
    {
        using (_network)
        using (_membership)
        {
            await Task.WhenAll(All.Select(member => member.DisposeAsync().AsTask()));
        }

        if (!IsKept)
        {
            _root.Dispose();
        }
    }

    private static bool IsRowOf(Member silo, MembershipRow row) =>
        row.Silo.StartsWith($"{silo.Address.Host}:{silo.Address.Port + NodePorts.SiloOffset}@", StringComparison.Ordinal);

    private async Task<List<MembershipRow>?> ReadLiveRowsAsync(IReadOnlyList<Member> victims) =>
        (await ReadMembershipAsync(Storage.Except(victims).FirstOrDefault(Storage[0])))
            ?.FindAll(row => row.Status != (int)SiloStatus.Dead);

    private async Task<bool> AllVoteAsync(List<Member> nodes, string store)
    {
        var reports = await Task.WhenAll(nodes.Select(async node =>
        {
            using var client = Connect(node, store: store);
            return await client.StatusAsync();
        }));
        var ids = reports.Select(report => report?.Node).ToHashSet();
        return reports.All(report => report is { Behind: false, Leader.Length: > 0 } && ids.SetEquals(report.Voters));
    }

    private Member Add(Role role, ServerAddress address)
    {
        var name = $"{role}{Of(role).Count + 1}".ToLowerInvariant();
        var plan = _plan with { Name = name, Role = role, Host = address.Host, Port = address.Port, Home = _root.Below(name) };
        var member = new Member(plan, Root) { Program = plan.IsDoozerd ? Setup.Doozerd : NodeCommand.Application };
        if (Secret is not null)
        {
            member.Variables["DOOZER_SECRET"] = Secret;
        }

        if (Hosts.HasFlag(Hosts.Encryption))
        {
            member.Variables["DOOZER_ENCRYPTION_KEY"] = _encryptionKey;
        }

        if (role == Role.Storage && Setup.HeapMiB is { } heap)
        {
            member.LimitHeap(heap);
        }

        All.Add(member);
        return member;
    }
}
