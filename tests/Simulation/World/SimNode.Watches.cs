using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <content>The node's watches, for which it asks the leader for vote reports, and may apply a slot before the leader.</content>
internal sealed partial class SimNode
{
    private const long WatchChangePermille = 20;
    private readonly DeterministicRandom _watchRandom;

    // A release that reads the vote report, but neither asks for it because of watches nor honors that request as a leader.
    private bool _ignoresWatches;

    /// <summary>Gets or sets whether the other nodes' votes are lost on their way here, so that they decide first.</summary>
    public bool LosesVotes { get; set; }

    /// <summary>
    /// Draws the version and the watches of a new process. Even seeds have watches, and half of those mix versions.
    /// </summary>
    private void StartWatches()
    {
        _ignoresWatches = _world.Seed % 2 == 1 || (_world.Seed % 4 == 0 && _watchRandom.Chance(400));
        Replica!.HasWatches = !_ignoresWatches && _watchRandom.Chance(800);
    }

    private void ChangeWatches()
    {
        if (!_ignoresWatches && _watchRandom.Chance(WatchChangePermille))
        {
            Replica!.HasWatches = _watchRandom.Chance(800);
        }
    }

    /// <summary>Returns a message without the fields that this node's version does not know.</summary>
    private Message WithoutUnknownFields(Message message) =>
        _ignoresWatches && message is HeartbeatReply reply ? reply with { HasWatches = false, DecidesTo = default } : message;

    /// <summary>Shows the applied changes to the watches. Every later read must see them, at any node.</summary>
    private void DeliverToWatches()
    {
        if (Replica is { HasWatches: true, Machine: { } machine })
        {
            _world.Checker.Acknowledge(machine.Current.Revision.Value);
        }
    }

    /// <summary>
    /// Returns whether the injected bug answers a read from this leader's state, which a follower has overtaken.
    /// </summary>
    private bool ReadsBehindFollower() =>
        _world.InjectedBug == InjectedBug.LeaderReadPrecedesReportedSlots && Replica!.IsLeading && _world.Nodes.Exists(
            other => other.Replica is { HasWatches: true } follower && follower.Ballot == Replica.Ballot
                && follower.DecidedEarly > Replica.Applied);
}
