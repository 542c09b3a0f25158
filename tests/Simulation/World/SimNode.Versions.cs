using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <content>The software version that the node runs.</content>
internal sealed partial class SimNode
{
    private bool _wasNewer;

    /// <summary>Gets or sets the format that the node supports. A change takes effect at the next start.</summary>
    public int Format
    {
        get;
        set => (_wasNewer, field) = (_wasNewer || value < field, value);
    }
        = StoreFormat.LowestWritten;

    /// <summary>
    /// Stops a node that is too old for the store, after which the operator upgrades it. This may happen to a member only if it
    /// was downgraded.
    /// </summary>
    private void StopOutdated(string reason)
    {
        var (files, file) = (_world.Checker.Model.Files, ControlFiles.NodeFile(Id, StoreFormat.FileName));

        // The format reported before the downgrade may be decided only now and only here, so no peer knows it yet. Or this node
        // lags and has not applied it.
        var told = files.Get(file)?.Value;
        var known = Replica?.Machine is { } machine ? ControlFiles.Text(machine.Current, file) : told;
        SimFailure.Require(
            files.Get(ControlFiles.NodeFile(Id, "addr")) is null || (_wasNewer && (told != $"{Format}" || known != $"{Format}")),
            "format", $"node {Index} is a member that supports format {Format}, but received data that it cannot read: {reason}");
        _world.Trace.Add("outdated", Index);
        Crash();
        Format = World.Newer;
        _world.Queue.After(_random.Between(1_000, 2_000_000), Restart);
    }
}
