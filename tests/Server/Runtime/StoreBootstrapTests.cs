using System.Collections.Immutable;
using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>
/// Tests how nodes that share a membership table choose the bootstrap node. A node that reports "has state" was already a member
/// of the store.
/// </summary>
public sealed class StoreBootstrapTests
{
    private readonly Table _table = new();
    private readonly Dictionary<string, bool?> _active = [];
    private readonly HashSet<string> _silent = [];

    [Fact]
    public async Task Decide_NodesWithEmptyDisksStartInAnyOrder_TheFirstBootstrapsAndTheOthersJoin()
    {
        var (one, other) = (Node(), Node());

        // The other node runs between the table read and the insert.
        _table.BeforeInsert = async () => Assert.Equal(other.Self, (await DecideAsync(other))!.BootstrapNode);

        Assert.Equal(other.Self, (await DecideAsync(one))!.BootstrapNode);
        Assert.Equal(other.Self, (await DecideAsync(Node()))!.BootstrapNode);
        Assert.Equal(other.Self, (await DecideAsync(other))!.BootstrapNode);
    }

    [Fact]
    public async Task Decide_EachStore_HasItsOwnBootstrapNodeAndTheSameCluster()
    {
        var first = await BootstrapAsync(Node());
        var late = Node();
        await late.AdoptClusterAsync(first.ClusterId, default);

        var second = await DecideAsync(late, "second");

        Assert.Equal(late.Self, second!.BootstrapNode);
        Assert.Equal(first.ClusterId, second.ClusterId);
        Assert.Equal(first, await DecideAsync(Node()));
    }

    /// <summary>
    /// This stops a node from serving if it was left over from another cluster, or bootstrapped separately by an earlier version.
    /// </summary>
    [Fact]
    public async Task Decide_TheNodeHasTheStoreOfAnotherCluster_IsRefused()
    {
        await BootstrapAsync(Node());
        var stranger = Node();
        await stranger.AdoptClusterAsync("another", default);

        var refusal = await Assert.ThrowsAsync<JournalException>(() => DecideAsync(stranger, hasState: true));

        Assert.Matches("two stores .*side by side", refusal.Message);
    }

    [Fact]
    public async Task Decide_StorePredatesBootstrapEntries_ItsNodeRegistersItAndNoneBootstrapsAnother()
    {
        var (old, empty) = (Node(), Node());
        await old.AdoptClusterAsync("old", default);

        // This node runs the previous version: it is active and has the store, but writes no entry.
        _active[old.Self.Value] = true;
        Assert.Null(await DecideAsync(empty));

        Assert.Equal(new StoreRow("old", NodeId.None, IsInMemory: false), await DecideAsync(old, hasState: true));
        Assert.Equal("old", (await DecideAsync(empty))!.ClusterId);
    }

    [Fact]
    public async Task Decide_TheStoreIsAddedToSilosThatRun_OneOfThemBootstrapsIt()
    {
        _active["WITHOUT"] = null;
        _active["EMPTY"] = false;
        var node = Node();

        Assert.Equal(node.Self, (await DecideAsync(node))!.BootstrapNode);
    }

    [Fact]
    public async Task Decide_NewSiloListsANewStore_CreatesItOnlyWhenThreeSilosListIt()
    {
        await BootstrapAsync(Node());
        _active["OLD"] = null;
        _active["SECOND"] = false;
        var canary = Node();
        Assert.Null(await DecideAsync(canary, "new"));

        _active["THIRD"] = false;

        Assert.Equal(canary.Self, (await DecideAsync(canary, "new"))!.BootstrapNode);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Decide_OnlyOneDoozerdNodeListsANewStore_CreatesItUnlessTheNodeIsNew(bool isNew)
    {
        var node = Node();
        await node.AdoptClusterAsync((await BootstrapAsync(Node())).ClusterId, default);
        _active["OLD"] = null;
        var options = new DoozerOptions { HasApplication = false, JoinsDefaultStore = true, FirstVoters = 1 };

        var row = await Create(_table, node, options, null, NullLogger.Instance, startedEmpty: isNew)
            .DecideAsync("new", hasState: false, isBootstrapNode: false, default);

        Assert.Equal(isNew, row is null);
    }

    [Fact]
    public async Task Decide_StoreIsAbandoned_IsCreatedOnceUnlessASiloHasItAndItsCreatorIsRefused()
    {
        var canary = Node();
        var lost = await BootstrapAsync(canary);
        var options = new DoozerOptions { AbandonedStores = { ["default"] = canary.Self.Value } };
        _active["OTHER"] = true;
        Assert.Equal(lost, await DecideAsync(Node(), options: options));

        _active["OTHER"] = false;
        var node = Node();

        Assert.Equal(lost with { BootstrapNode = node.Self }, await DecideAsync(node, options: options));
        Assert.Equal(node.Self, (await DecideAsync(Node(), options: options))!.BootstrapNode);
        await Assert.ThrowsAsync<JournalException>(() => DecideAsync(canary, hasState: true));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Decide_BootstrapNodeKeptNothingAndIsGone_BootstrapsAgainUnlessAnotherNodeHasTheStore(bool otherHasIt)
    {
        var founder = Node();
        await BootstrapAsync(founder, isInMemory: true);
        _table.Rows.Add(new() { SiloAddress = SiloAddress.New(IPAddress.Loopback, 1, 1), SiloName = founder.Self.Value, Status = SiloStatus.Dead });
        _active["OTHER"] = otherHasIt;
        var node = Node();

        var entry = await DecideAsync(node, options: new() { InMemory = true });

        Assert.Equal(otherHasIt ? founder.Self : node.Self, entry!.BootstrapNode);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task InMemoryRow_ADiskHasOrCopiesTheStore_IsSupersededAndKeepsItsBootstrapNode(bool hasState)
    {
        var created = await BootstrapAsync(Node(), isInMemory: true);
        var disk = Node();
        await disk.AdoptClusterAsync(created.ClusterId, default);

        await (hasState
            ? DecideAsync(disk, hasState: true)
            : Create(_table, disk, new(), null, NullLogger.Instance).Table.MoveToDiskAsync("default", created.ClusterId, default));

        Assert.Equal(created with { IsInMemory = false }, StoreRows.Find(await _table.ReadAll(), "default"));
    }

    [Fact]
    public async Task Decide_InMemoryNodeListsANewStoreBesideDisks_CreatesNothing()
    {
        await BootstrapAsync(Node());
        _active["DISK"] = null;

        Assert.Null(await DecideAsync(Node(), "new", options: new() { InMemory = true }));
    }

    /// <summary>
    /// A silo that is merely unreachable still writes to the table. It may have the store without an entry, if it predates
    /// bootstrap entries.
    /// </summary>
    [Fact]
    public async Task Decide_UnreachableSiloSendsHeartbeats_BootstrapsNothingUntilTheyStop()
    {
        var time = new SteppedTime();
        _silent.Add("OLD");
        var old = new MembershipEntry { SiloAddress = SiloAddress.New(IPAddress.Loopback, 1, 1), SiloName = "OLD", Status = SiloStatus.Active };
        _table.Rows.Add(old);
        _active["OLD"] = true;
        var node = Node();

        var deciding = DecideAsync(node, time: time);
        for (var round = 0; round < 10; round++)
        {
            await time.UntilSleepingAsync();
            old.IAmAliveTime = time.GetUtcNow().UtcDateTime;
            time.Advance(TimeSpan.FromSeconds(30));
        }

        await time.UntilSleepingAsync();
        Assert.False(deciding.IsCompleted);
        Assert.Equal(node.Self, (await time.RunAsync(deciding))!.BootstrapNode);
    }

    [Fact]
    public async Task Decide_ConfiguredToJoin_BootstrapsOnlyWhatItsClusterLacks()
    {
        Assert.Null(await DecideAsync(Node(), options: new() { Join = true }));
        var founder = Node();
        await founder.AdoptClusterAsync("cluster", default);

        Assert.Equal(founder.Self, (await DecideAsync(founder, options: new() { Join = true }, isBootstrapNode: true))!.BootstrapNode);
    }

    [Fact]
    public async Task Decide_JoinsOnlyTheDefaultStore_BootstrapsAnotherInItsCluster()
    {
        var node = Node();
        await node.AdoptClusterAsync("cluster", default);

        Assert.Null(await DecideAsync(node, "state", options: new() { Join = true }));
        Assert.Null(await DecideAsync(node, options: new() { JoinsDefaultStore = true }));
        var row = await DecideAsync(node, "state", options: new() { JoinsDefaultStore = true });

        Assert.Equal(("cluster", node.Self), (row!.ClusterId, row.BootstrapNode));
    }

    [Theory]
    [InlineData(1, false, true)]
    [InlineData(1, true, false)]
    [InlineData(3, false, false)]
    [InlineData(null, false, false)]
    public void WarnIfAlone_ByTheListOfSilos_WarnsOfAStoreBesideOthers(int? silos, bool isDoozerd, bool warns)
    {
        using var log = new LogLines();
        Create(_table, Node(), new() { HasApplication = !isDoozerd }, null, log.CreateLogger("log")).WarnIfAlone("default", silos is { } count ? new SiloList(count) : null);

        Assert.Equal(warns, log.Of("log").Any(line => line.Contains("names only this one", StringComparison.Ordinal)));
    }

    private static NodeIdentity Node() => NodeIdentity.Open(new DoozerOptions { InMemory = true });

    private async Task<StoreRow> BootstrapAsync(NodeIdentity node, bool isInMemory = false)
    {
        var entry = (await DecideAsync(node, options: new() { InMemory = isInMemory }))!;
        Assert.Equal(node.Self, entry.BootstrapNode);
        await node.AdoptClusterAsync(entry.ClusterId, default);
        return entry;
    }

    private Task<StoreRow?> DecideAsync(
        NodeIdentity node, string store = "default", bool hasState = false, DoozerOptions? options = null, bool isBootstrapNode = false,
        TimeProvider? time = null) =>
        Create(_table, node, options ?? new(), time, NullLogger.Instance).DecideAsync(store, hasState, isBootstrapNode, CancellationToken.None);

    private StoreBootstrap Create(
        IMembershipTable table, NodeIdentity node, DoozerOptions options, TimeProvider? time, ILogger logger,
        bool startedEmpty = false)
    {
        var silos = _active.Keys.Select((name, port) => new ClusterMember(SiloAddress.New(IPAddress.Loopback, port + 1, 1), SiloStatus.Active, name));
        var membership = DispatchProxy.Create<IClusterMembershipService, Others>();
        ((Others)(object)membership).Snapshot = new(silos.ToImmutableDictionary(silo => silo.SiloAddress), MembershipVersion.MinValue);
        var grains = DispatchProxy.Create<IGrainFactory, Others>();
        ((Others)(object)grains).Active = _active;
        ((Others)(object)grains).Silent = _silent;
        return new(table, node, grains, new NodeLocator(membership), options, time ?? TimeProvider.System, logger)
        {
            StartedEmpty = startedEmpty,
        };
    }

    private sealed record SiloList(int Count) : ISiloList;

    /// <summary>
    /// Fakes the other silos: which are active, and whether each has the store (null if the silo lacks the grain type).
    /// </summary>
    public class Others : DispatchProxy
    {
        public ClusterMembershipSnapshot? Snapshot { get; set; }

        public IReadOnlyDictionary<string, bool?> Active { get; set; } = new Dictionary<string, bool?>();

        public IReadOnlySet<string> Silent { get; set; } = new HashSet<string>();

        public bool? HasStore { get; set; }

        public bool IsSilent { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            switch (targetMethod!.Name)
            {
                case "get_CurrentSnapshot":
                    return Snapshot;
                case nameof(IGrainFactory.GetGrain):
                    var grain = Create(targetMethod.GetGenericArguments()[0], typeof(Others));
                    var node = ((string)args![0]!).Split('/')[1];
                    ((Others)grain).HasStore = Active[node];
                    ((Others)grain).IsSilent = Silent.Contains(node);
                    return grain;
                case nameof(IKeyStoreGrain.Status) when IsSilent:
                    return Task.FromException<NodeStatus>(new TimeoutException());
                case nameof(IKeyStoreGrain.Status) when HasStore is { } has:
                    return Task.FromResult((NodeStatus)RuntimeHelpers.GetUninitializedObject(typeof(NodeStatus)) with { HasJoined = has });
                default:
                    throw new NotSupportedException(targetMethod.Name);
            }
        }
    }

#pragma warning disable CS0672, CS0618 // The old members are still abstract, and the token overloads call them.
    private sealed class Table : IMembershipTable
    {
        private int _version;

        public List<MembershipEntry> Rows { get; } = [];

        public Func<Task>? BeforeInsert { get; set; }

        public Task<MembershipTableData> ReadAll() =>
            Task.FromResult(new MembershipTableData(Rows.ConvertAll(row => Tuple.Create(row, "")), new TableVersion(_version, $"{_version}")));

        public async Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion)
        {
            var before = BeforeInsert;
            BeforeInsert = null;
            await (before?.Invoke() ?? Task.CompletedTask);
            if (tableVersion.VersionEtag != $"{_version}" || Rows.Exists(row => row.SiloAddress.Equals(entry.SiloAddress)))
            {
                return false;
            }

            _version++;
            Rows.Add(entry);
            return true;
        }

        public Task InitializeMembershipTable(bool tryInitTableVersion) => throw new NotSupportedException();

        public Task DeleteMembershipTableEntries(string clusterId) => throw new NotSupportedException();

        public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => throw new NotSupportedException();

        public Task<MembershipTableData> ReadRow(SiloAddress key) => throw new NotSupportedException();

        public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) => throw new NotSupportedException();

        public Task UpdateIAmAlive(MembershipEntry entry) => throw new NotSupportedException();
    }
#pragma warning restore CS0672, CS0618
}
