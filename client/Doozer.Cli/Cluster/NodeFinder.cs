using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>Finds a node by its id, a prefix of its id, or its address.</summary>
internal static class NodeFinder
{
    /// <exception cref="CommandException">No node matches, or several do.</exception>
    internal static NodeState Find(ClusterState state, string nodeName)
    {
        List<NodeState> known = [.. state.Nodes.Where(node => node.Id.Length > 0)];
        if (known.Find(node => node.Id == nodeName) is { } exact)
        {
            return exact;
        }

        List<NodeState> found = known.FindAll(
            node => nodeName.Length > 0 && node.Id.StartsWith(nodeName, StringComparison.OrdinalIgnoreCase));
        if (found.Count == 0 && ServerAddress.TryParse(nodeName, out ServerAddress address))
        {
            found = known.FindAll(node => node.IsAt(address));

            // A node whose data was wiped returns at its old address with a new id, so prefer the node that is there now.
            List<NodeState> present = found.FindAll(node => node.Health != NodeHealth.Gone);
            found = present.Count > 0 ? present : found;
        }

        return found.Count switch
        {
            1 => found[0],
            0 => throw new CommandException(
                $"the cluster has no node \"{ServerError.Printable(nodeName)}\"; 'doozer members' lists the nodes"),
            _ => throw new CommandException(
                $"\"{nodeName}\" matches several nodes: {string.Join(", ", found.Select(node => state.Short(node.Id)))}; "
                + "give more characters of the id"),
        };
    }
}
