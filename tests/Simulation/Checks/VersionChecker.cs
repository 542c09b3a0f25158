using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Compares the versions that a node retains with the model's changes.</summary>
internal static class VersionChecker
{
    /// <summary>Gets the command that versions the clients' files, with limits that a run reaches.</summary>
    public static Command Enable { get; } = new(
        null, WriteKind.Set, "/ctl/versions/directories", "total=6000\n/k days=30 bytes=2000\n"u8.ToArray(), Revision.Missing);

    /// <summary>
    /// Returns a node's memory for a tick. Until the faults heal, it is short in every third second, so that leaders set and
    /// lift the limit of the versions.
    /// </summary>
    public static CapacityShare MemoryOf(SimNode node, World world)
    {
        var isShort = !world.Network.Calm && ((world.Queue.NowUs / 1_000_000) + node.Index) % 3 == 0;
        return isShort ? new CapacityShare(64_000) { UsedBytes = 58_500 } : CapacityShare.Unlimited;
    }

    /// <summary>Requires that a file's versions are its latest changes, and that each reconstructs the state before it.</summary>
    public static void Require(Model model, SimNode node, string path, StoreView view)
    {
        var versions = new StoreVersions(view);
        var retained = versions.ChangesIn(path).ToList();
        var scanned = versions.ScanBackward(Glob.Parse(path), first: default, view.Revision).OfType<DoozerEvent>();
        SimFailure.Require(
            scanned.Reverse().SequenceEqual(retained), "versions", $"node {node.Index} has indexes that differ for {path}");
        if (retained.Count == 0)
        {
            return;
        }

        var expected = model.Events
            .Where(change => change.Revision >= retained[0].Revision.Value && change.Revision <= view.Revision.Value)
            .Where(change => change.Path == path)
            .Where(change => change.Kind != WriteKind.Delete || model.ValueAt(path, change.Revision - 1) is not null)
            .Select(change => (change.Revision, model.ValueAt(path, change.Revision), change.Stamp));
        var actual = retained.Select(
            change => (change.Revision.Value, change.Kind == DoozerEventKind.Set ? change.Text : null, ModelStamp.Of(change)));
        SimFailure.Require(
            actual.SequenceEqual(expected), "versions", $"node {node.Index} has other versions of {path}@{view.Revision}");
        foreach (var before in retained.Select(change => change.Revision.Value - 1))
        {
            var file = versions.Reconstruct(path, new(before)).GetEntry(path);
            SimFailure.Require(
                file?.Text == model.ValueAt(path, before)
                    && ModelStamp.Of(file) == (file is null ? default : model.StampAt(file.Revision.Value)),
                "versions", $"node {node.Index} reconstructed {path}@{before} wrongly");
        }
    }
}
