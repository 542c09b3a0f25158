using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Writes each running node's files in the order of the runtime's agent, in a run with graceful stops.</summary>
internal sealed class NodeAgents(World world, Operator @operator)
{
    private readonly SortedSet<int> _writing = [];

    public bool AreDone => world.Nodes.TrueForAll(node => !node.IsUp || FindOutdated(node).Path is null);

    public void Step(SimNode node)
    {
        if (!node.HasState || node.IsStopping || _writing.Contains(node.Index) || FindOutdated(node) is not ({ } path, var text))
        {
            return;
        }

        _writing.Add(node.Index);
        @operator.Write(path, text, new(world.Checker.Model.Get(path)?.Revision ?? 0), byNode: true, _ =>
        {
            _writing.Remove(node.Index);
            Step(node);
        });
    }

    private (string? Path, string Text) FindOutdated(SimNode node) => FilesOf(node)
        .Select(file => (Path: ControlFiles.NodeFile(node.Id, file.Name), file.Text))
        .FirstOrDefault(file => (world.Checker.Model.Get(file.Path)?.Value ?? "") != file.Text);

    private IEnumerable<(string Name, string Text)> FilesOf(SimNode node)
    {
        yield return (StoreFormat.FileName, $"{node.Format}");
        if (node.IsInMemory && world.InjectedBug != InjectedBug.MemoryNodeLooksDurable)
        {
            yield return ("in-memory", "true");
        }

        if (node.IsStandby)
        {
            yield return ("standby", "true");
        }

        yield return ("leaving", "");
        yield return ("addr", node.Address);

        // Zones cause rebalancing, which VoteAssignments could not tell from a forbidden handover.
        if (world.Options.VoterSilenceMs > 0)
        {
            yield return ("zone", $"{node.Index / 2}");
        }

        yield return (PlacementFiles.Fingerprint, node.Placement?.Fingerprint ?? "");
    }
}
