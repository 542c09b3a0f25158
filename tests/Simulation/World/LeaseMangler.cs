using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Applies the injected bugs that affect leases at a node.</summary>
internal sealed class LeaseMangler(World world, SimNode node)
{
    // With a tick between steps, the replica does not treat the jump as a pause.
    private const long StepMs = 110;
    private const long GivenMs = 1_000;
    private bool _wasLeading;
    private long _tickedMs;
    private long _toSkipMs;

    /// <summary>By how much the node's clock runs ahead.</summary>
    public long AheadMs { get; private set; }

    /// <summary>Runs before the node ticks.</summary>
    public void Ticks(Replica replica, long nowMs, Effects effects)
    {
        Look(replica);
        if (_toSkipMs > 0)
        {
            // Reduce the full TTL that a new leader grants to the time that the leases may have had left.
            (_toSkipMs, AheadMs) = (_toSkipMs - StepMs, AheadMs + StepMs);
        }

        if (world.InjectedBug == InjectedBug.DeadlinesKnownOnlyToLeader && replica is { IsLeading: false, Machine: { } machine })
        {
            foreach (var deletion in machine.Leases.Expiring.PlanDeletions(long.MaxValue))
            {
                machine.Leases.Expiring.Remove(deletion.Transaction.Then[0].Lease, deletion.Transaction.Then[0].Path);
            }
        }

        if (world.InjectedBug == InjectedBug.LeaderPauseShortensLeases && replica.IsLeading && _tickedMs > 0)
        {
            for (var passedMs = Math.Max(_tickedMs, nowMs - 5_000) + StepMs; passedMs < nowMs; passedMs += StepMs)
            {
                replica.Tick(passedMs, effects);
            }
        }

        _tickedMs = nowMs;
    }

    /// <summary>
    /// Returns the reply of a leader that does not wait for the slots that it reported, or null to ask the replica.
    /// </summary>
    public int[]? AnswersAtOnce(Replica replica, LeaseId lease)
    {
        var isInjected = world.InjectedBug == InjectedBug.LeaseReplyPrecedesReportedSlots
            || (world.InjectedBug == InjectedBug.RenewalOvertakesRevocation && !world.Holders.Exists(lease));
        if (!isInjected || !replica.IsLeading)
        {
            return null;
        }

        // Only a follower of this leader shows the bug; the slots of a later leader are another matter.
        var isBehind = world.Nodes.Exists(
            other => other.Replica?.Ballot == replica.Ballot && other.Replica.DecidedEarly > replica.Applied);
        return isBehind ? [replica.Machine!.Current.Get(lease.Path).Revision.IsFile ? (int)GivenMs : -1] : null;
    }

    /// <summary>Returns whether the leader renews no lease, because any of its slots is undecided.</summary>
    public bool Withholds(Replica replica) =>
        world.InjectedBug == InjectedBug.RenewalWaitsForUnrelatedSlots && replica.Acceptor.Log.Highest > replica.Applied;

    /// <summary>Returns the lease reply that the client receives.</summary>
    public int[]? Answers(Replica replica, LeaseId lease, int[]? remaining) =>
        world.InjectedBug == InjectedBug.RenewalAfterRevocation
            && remaining is [-1] && replica.Machine!.Current.Get(lease.Path).Revision.IsFile
            ? [(int)GivenMs]
            : remaining;

    /// <summary>Intercepts an outgoing heartbeat, and may forge the receiver's reply.</summary>
    public void Leaves(NodeId to, Heartbeat heartbeat)
    {
        if (world.InjectedBug == InjectedBug.RenewalWithoutMajority && !world.Network.Calm && !world.Find(to)!.Gone)
        {
            var reply = new HeartbeatReply(heartbeat.Ballot, Slot.Zero, Slot.Zero, heartbeat.Round);
            node.RunLater(0, () => node.Receive(world.Find(to)!, Caller.None, reply));
        }
    }

    private void Look(Replica replica)
    {
        if (replica.IsLeading && !_wasLeading)
        {
            _toSkipMs = world.InjectedBug == InjectedBug.LeaseDeadlinesInherited ? GivenMs - StepMs : 0;
        }

        _wasLeading = replica.IsLeading;
    }
}
