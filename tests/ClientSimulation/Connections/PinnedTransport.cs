namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Routes as Orleans does. A key's first call pins it to one of the running nodes, and it stays there until that process exits,
/// even if it hangs. An Orleans client takes its gateways in turn, and a routing silo derives the node from the key.
/// </summary>
internal sealed class PinnedTransport(World world, Machine client, int channels, bool isRoutingSilo)
    : IStoreTransport, IPinnedRoutes
{
    private readonly Transport _nodes =
        new(world, client, new(world.Bug), pushes: isRoutingSilo ? null : new(world, client, new(world.Bug)));

    private readonly Dictionary<int, (Node Node, Machine Process)> _pins = [];
    private int _turn = world.Random.Next(world.Nodes.Length);

    /// <summary>The nodes that Orleans does not route new keys to, because it has not learned of their return yet.</summary>
    public HashSet<Node> Unlisted { get; } = [];

    /// <summary>The number of calls to each node, without those through a relay.</summary>
    public Dictionary<Node, int> Calls { get; } = [];

    /// <summary>The number of spare keys that the client has tried.</summary>
    public int SpentKeys { get; private set; }

    public IPinnedRoutes? PinnedRoutes => world.Bug == InjectedBug.RoutesNeverSpread ? null : this;

    public int SpareKeys => 32;

    public IStoreChannel this[int index] => new Transport.Channel(world, client, () => Route(index), new(world.Bug));

    public IStoreChannel OpenSpare(int key)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(key, SpareKeys);
        SpentKeys++;
        world.Note($"the client tries key {channels + key}");
        return this[channels + key];
    }

    public IStoreChannel OpenRelay(string node) => _nodes[Array.FindIndex(world.Nodes, each => each.Id.Value == node)];

    public IWatchChannel? FindDirectWatches(string node) => null;

    public IWatchChannel GetWatchChannel(string node) => _nodes.GetWatchChannel(node);

    private Node Route(int key)
    {
        if (!_pins.TryGetValue(key, out var pin) || pin.Process.IsDead)
        {
            var listed = world.Nodes.Except(Unlisted).ToArray();
            var choice = isRoutingSilo ? key : _turn++;
            var node = listed[choice % listed.Length];
            pin = (node, node.Process.Machine);
            _pins[key] = pin;
            world.Note($"key {key} is pinned to {node.Id}");
        }

        Calls[pin.Node] = Calls.GetValueOrDefault(pin.Node) + 1;
        return pin.Node;
    }
}
