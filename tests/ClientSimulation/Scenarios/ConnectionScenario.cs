using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Runs the shipping <see cref="ConnectionPolicy"/>, its connector and the retry loop against model nodes that die, freeze, slow
/// down, start, move, reject the client or are replaced. The client keeps a connection to each node, or one on demand.
/// </summary>
internal sealed class ConnectionScenario(World world) : Scenario
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);

    // The policy waits up to 10 s before it asks an address again that rejected the client or led to another cluster.
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(13);
    private static readonly string[] Addresses = ["a:1", "b:1", "c:1"];

    private readonly List<ModelCluster> _clusters = [];
    private readonly Dictionary<ModelNode, TimeSpan> _healthySince = [];
    private readonly HashSet<string> _seeds = [];
    private ConnectionCheck _check = null!;
    private ModelCluster _current = null!;
    private int _calls;

    public override bool UsesNodes => false;

    public override void Start()
    {
        _current = Create("first", 1000, Addresses);
        _seeds.UnionWith(Addresses.Take(world.Pick(1, 2, 3, 3)));

        // A call's deadline restarts once, when the first connection opens.
        var callLimit = (RequestTimeout * 2) + TimeSpan.FromSeconds(1);
        _check = new(world, callLimit, cluster => HealthySeeds(world.Now).Any(node => node.Cluster == cluster));
        if (world.Chance(0.3))
        {
            // Its revisions are higher, so only its address tells it from a restored cluster.
            var foreign = Create("foreign", 1L << 40, ["x:1"]).Nodes[0];
            _seeds.Add(foreign.Address);
            Set(foreign, world.Pick(NodeCondition.Healthy, NodeCondition.Dead, NodeCondition.Dead, NodeCondition.Slow));
        }

        var duration = world.Seconds(10, 90);
        for (var at = TimeSpan.Zero; at < duration; at += world.Seconds(0, world.Pick(0.1, 3, 25)))
        {
            world.Scheduler.After(at, Inject);
        }

        var (client, reconnect) = Connect();
        for (var caller = 0; caller < 2; caller++)
        {
            _ = world.GuardAsync(CallAsync(client, reconnect, duration + (Recovery * 2)));
        }

        world.Scheduler.After(duration, () =>
        {
            _clusters.ForEach(cluster => cluster.AfterNextWrite = null);
            _current.Nodes.ForEach(node => Set(node, NodeCondition.Healthy));
        });
        world.Scheduler.After(duration + (Recovery * 2), world.Heal);
    }

    public override string? FindPending() => _check.HasPendingCalls ? "a call has not ended" : null;

    private (DoozerClient Client, Func<Task> Reconnect) Connect()
    {
        var settings = world.Pick<ConnectionSettings>(
            new(IsOnDemand: false), new(IsOnDemand: true), new(IsOnDemand: true) { Discovers = false });
        world.Note($"{settings}; seeds: {string.Join(' ', _seeds)}");
        var machine = new Machine(world, "client");
        var transport = new TcpTransport(
            DoozerUri.Parse($"doozer:?ca={string.Join("&ca=", _seeds)}"),
            settings,
            (dial, _) => ModelLink.DialAsync(world, machine, () => Find(dial.Endpoint.Address), _check, world.Bug),
            RetrySchedule.Default,
            NullLogger.Instance,
            machine);
        transport.Connector.Reported += _ =>
            Array.ForEach(transport.Connector.Links, link => _check.Used((ModelLink)link));
        var options = new DoozerClientOptions { RequestTimeout = RequestTimeout, FrontDoors = settings.IsOnDemand ? 1 : 8 };
        var time = new BugInjector(world.Bug).ApplyToCallClock(machine);
        return (new(_ => transport, options, transport.Connection, time, transport, null), transport.ReconnectAsync);
    }

    private async Task CallAsync(DoozerClient client, Func<Task> reconnect, TimeSpan until)
    {
        var clock = new Machine(world, "caller");
        while (world.Now < until)
        {
            // A command connects before it calls, and a failure there is reported by the call.
            await reconnect();
            var call = $"/call/{++_calls}";
            _check.Started(call);
            var calling = world.Chance(0.7) ? client.SetAsync(call, "", Revision.Clobber) : client.RevisionAsync();
            try
            {
                _check.Saw(await calling);
                _check.Ended(call, null, HadHealthyNode);
            }
            catch (DoozerException failure)
            {
                _check.Ended(call, failure, HadHealthyNode);
            }

            await Task.Delay(world.Seconds(0.01, world.Pick(0.1, 5)), clock);
        }
    }

    /// <summary>
    /// Determines whether a seed has led to a healthy node of the client's cluster, or of its successor, since well before a
    /// call.
    /// </summary>
    private bool HadHealthyNode(TimeSpan callStart)
    {
        var healthy = HealthySeeds(callStart);
        if (_check.Cluster is not { } own)
        {
            return _clusters.Count == 1 && healthy.Any();
        }

        // A restored cluster is accepted only at an address of the client's own, and only when that one is gone.
        var isGone = own.ChangedAt + Recovery <= callStart && own.Nodes.TrueForAll(node => node.Condition == NodeCondition.Dead);
        return healthy.Any(node => node.Cluster == own
            || ClusterIncarnation.Succeeds(node.Cluster.Id, own.Id)
            || (node.Cluster.RestoredFrom == own && isGone && _check.Addresses.Contains(node.Address)));
    }

    private IEnumerable<ModelNode> HealthySeeds(TimeSpan at) => _healthySince
        .Where(node => node.Value + Recovery <= at && _seeds.Contains(node.Key.Address)).Select(node => node.Key);

    private ModelNode? Find(string address) => _clusters.SelectMany(cluster => cluster.Nodes)
        .FirstOrDefault(node => node.Address == address && node.Condition != NodeCondition.Dead);

    private ModelCluster Create(string id, long revision, IEnumerable<string> addresses)
    {
        var cluster = new ModelCluster(id, revision);
        cluster.Nodes.AddRange(addresses.Select((address, index) => new ModelNode(cluster, $"{id}-{index}", address)));
        cluster.Nodes.ForEach(node => _healthySince[node] = world.Now);
        _clusters.Add(cluster);
        return cluster;
    }

    private void Set(ModelNode node, NodeCondition condition)
    {
        if (node.Condition == condition)
        {
            return;
        }

        // One process at a time listens on an address.
        if (Find(node.Address) is { } occupant && occupant != node)
        {
            Set(occupant, NodeCondition.Dead);
        }

        world.Note($"{node.Id} at {node.Address} is {condition}");
        node.Cluster.ChangedAt = world.Now;
        _healthySince.Remove(node);
        if (condition == NodeCondition.Healthy)
        {
            _healthySince[node] = world.Now;
        }

        node.Become(condition);
    }

    private void Inject()
    {
        var node = world.Pick<ModelNode>([.. _current.Nodes]);
        var condition = world.Pick<NodeCondition>(Enum.GetValues<NodeCondition>());
        switch (world.Random.Next(14))
        {
            case 0:
                Set(node, NodeCondition.Dead);
                node.Address = $"moved{world.Now.Ticks}:1";
                Set(node, NodeCondition.Healthy);
                break;
            case 1:
                Replace();
                break;
            case 2 or 3:
                // This may bring back an old disk of a replaced cluster, or start the foreign one.
                var other = world.Pick<ModelNode>([.. _clusters.SelectMany(cluster => cluster.Nodes)]);
                Set(other, world.Pick(NodeCondition.Healthy, NodeCondition.Dead));
                break;
            case 4 or 5:
                _current.Nodes.ForEach(each => Set(each, condition));
                break;
            case 6:
                _current.AfterNextWrite = () => _current.Nodes.ForEach(each => Set(each, condition));
                break;
            default:
                Set(node, world.Chance(0.3) ? NodeCondition.Healthy : condition);
                break;
        }
    }

    /// <summary>Stops the cluster, and starts a recovered, a restored or an empty one at its addresses.</summary>
    private void Replace()
    {
        var old = _current;
        old.Nodes.ForEach(node => Set(node, NodeCondition.Dead));
        var (number, addresses) = (_clusters.Count, old.Nodes.ConvertAll(node => node.Address));
        addresses.Select(Find).OfType<ModelNode>().ToList().ForEach(occupant => Set(occupant, NodeCondition.Dead));
        var kind = world.Pick("recovered", "restored", "empty");
        world.Note($"{old.Id} is {kind}");

        // A restore or a recovery starts at the time in microseconds, which exceeds all earlier revisions.
        var id = kind == "recovered" ? ClusterIncarnation.Parse(old.Id).Recover(number).Text : $"{kind}{number}";
        _current = Create(id, kind == "empty" ? 1 : ClusterIncarnation.MinEpoch + (world.Now.Ticks / 10), addresses);
        _current.RestoredFrom = kind == "restored" ? old : null;
    }
}
