using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Checks that, within a bounded time after the faults, writes and reads succeed and all nodes converge.</summary>
internal sealed class Liveness(World world, Operator @operator, Expirer? expirer = null)
{
    private const long StepUs = 100_000;

    // The leader considers a node alive for a while after its last message, by the leader's clock. It plans four times a second,
    // and the change must then be decided.
    private readonly long _newcomerUs = 2_000 * world.Options.Times.LeaderSilenceMs;
    private readonly DeterministicRandom _random = world.Fork();

    public void Check(long boundUs)
    {
        Await(boundUs, "all disks are repaired", () => world.Nodes.All(node => node.Gone || node.Disk.LatentDamage is null));
        if (world.Options.HasGracefulStops)
        {
            Await(boundUs, "the running nodes have withdrawn their marks and registered", () => @operator.AreNodeFilesCurrent);
        }

        Await(boundUs, "the change of voters takes effect", IsVoterChangeInForce);
        Serve(boundUs, "after healing");

        // A node first retains its log for a peer that has copied its snapshot, by a clock that may be slow.
        var erasureUs = boundUs + (1_500 * world.Options.RetainedLogMs);
        Await(erasureUs, "every node has erased the purged values", () => Live().All(world.Checker.HasErased), "erasure");
        EndLeases(boundUs);
        if (world.Options.AutomaticVoters > 0)
        {
            Await(boundUs, "the leader has reconciled the voters", AreVotersRight);
            Await(boundUs, "all nodes have converged after the voters were reconciled", AreEqual);
        }

        RequireSteadyLead(boundUs);
        if (Core() is { } spare)
        {
            // A minority stays down, and the others must continue without it.
            world.Trace.Add("stop", spare.Index);
            spare.Crash();
            Serve(boundUs, "while a minority is down");
        }
    }

    /// <summary>Checks that an idle leader's infrequent heartbeats trigger no election, and that it needs no other disk.</summary>
    private void RequireSteadyLead(long boundUs)
    {
        var times = world.Options.Times;
        if (times != new ConsensusTimes())
        {
            // Other timeouts may fit the network so tightly that a healthy leader is occasionally suspected.
            return;
        }

        // A clock may still be stalled.
        world.Queue.RunUntil(world.Queue.NowUs + Nemesis.LongestStallUs);
        if (world.Options.Stores > 1)
        {
            AwaitPlacement(3 * boundUs);
        }

        Await(boundUs, "a leader is elected", () => Lead() != Ballot.Zero);
        var (lead, moves) = (Lead(), world.Checker.Rebalancing.Moves);
        world.Queue.RunUntil(world.Queue.NowUs + (1_000 * ((3 * times.LeaderSilenceMs) + (5 * times.ElectionMaxMs))));
        SimFailure.Require(
            Lead() == lead, "stable leader", $"the leader changed from {lead} to {Lead()} without a fault. {Describe()}");
        SimFailure.Require(
            world.Options.Stores == 1 || world.Checker.Rebalancing.Moves == moves,
            "placement", $"a vote moved after the store had reached its placement. {Describe()}");
        new StalledFollowersTrial(world, _random, world.Find(lead.Node)!).Run();
        new SlowCommitTrial(world, _random, world.Find(lead.Node)!).Run();
    }

    /// <summary>Waits until the store has reached its placement and stayed there for longer than any timer of the
    /// leader.</summary>
    private void AwaitPlacement(long boundUs)
    {
        var quietUs = 1_500 * (world.Options.VoterSilenceMs + world.Options.VoterSteadyMs + world.Options.Times.LeaderSilenceMs);
        var (state, sinceUs) = ((Lead(), world.Checker.LatestConfiguration), world.Queue.NowUs);
        Await(boundUs, "the store reaches its placement and stays there", () =>
        {
            if (state != (Lead(), world.Checker.LatestConfiguration) || !IsPlaced())
            {
                (state, sinceUs) = ((Lead(), world.Checker.LatestConfiguration), world.Queue.NowUs);
            }

            return world.Queue.NowUs - sinceUs >= quietUs;
        });
    }

    private bool IsPlaced()
    {
        var view = world.Checker.Current;
        if (world.Find(Lead().Node)?.Placement?.FindTarget(SimNode.StoreName, view, out _) is not { } target
            || !PlacementFiles.PresentMembers(view).SequenceEqual(Live().Select(node => node.Id).Order()))
        {
            return false;
        }

        // Votes move only while there are at least three voters and all of them are healthy, and never out of a double slot
        // or into memory.
        var voters = world.Checker.LatestConfiguration.Voters;
        var canMove = voters.Count >= 3 && voters.All(voter => world.Find(voter)!.IsUp)
            && !target.Voters.Except(voters).Any(node => world.Find(node)!.IsInMemory)
            && ControlFiles.VoterSlots(view).Count(slot => !slot.Voter.IsNone) == voters.Count;
        return (!canMove || voters.SequenceEqual(target.Voters.Order()))
            && (!voters.Contains(target.Leader) || Lead().Node == target.Leader);
    }

    private Ballot Lead() => Live().Select(node => node.Replica!).Where(replica => replica.IsLeading).Select(replica => replica.Ballot).DefaultIfEmpty().Max();

    private void EndLeases(long boundUs)
    {
        world.Holders.WatchExpirations();
        world.Holders.Processes.ForEach(process => process.Die());
        Await(boundUs, "all leases have expired", () => !world.Holders.IsAnyLeft);
        expirer?.Finish();
        world.Holders.RequireNothingLeft();
    }

    private void Serve(long boundUs, string when)
    {
        Await(boundUs, $"all nodes have joined {when}", () => Live().All(node => node.HasState && node.Registered));
        var written = false;
        var command = new Command(new RequestId(_random.Guid(), 1, 0), WriteKind.Set, "/k/1", Encoding.UTF8.GetBytes("alive"), Revision.Clobber);
        _ = new Call(world, _random, command, long.MaxValue / 2, _ => written = true);
        Await(boundUs, $"a write is acknowledged {when}", () => written);
        var unread = Live().Select(node => (Node: node, node.Life)).ToList();
        foreach (var node in Live())
        {
            Reader.Read(world, node, "/k/1", () => unread.Remove((node, node.Life)));
        }

        // An old node may be exiting right now because the last other node was upgraded. Its pending reads are lost.
        Await(boundUs, $"a linearizable read completes at every node {when}", () => unread.TrueForAll(one => one.Life != one.Node.Life));
        Await(boundUs, $"all nodes have converged {when}", AreEqual);
    }

    private bool AreEqual() => @operator.IsQuiet && Live().All(node => node.Replica!.Applied == world.Checker.Applied);

    /// <summary>Empty batches bring a change into force without waiting for writes.</summary>
    private bool IsVoterChangeInForce() => world.Checker.IsLatestConfigurationInForce && @operator.IsQuiet;

    /// <summary>
    /// Returns whether as many nodes vote as possible and no lost node is a voter, unless it has no replacement and removing it
    /// would leave an even number.
    /// </summary>
    private bool AreVotersRight()
    {
        var voters = world.Checker.LatestConfiguration.Voters;
        var gone = voters.Count(voter => world.Find(voter)!.Gone);
        if (gone > 0 && world.Options.VoterSilenceMs == 0)
        {
            return IsVoterChangeInForce() && !MayBeGivenAVote();
        }

        var live = Live().Count(node => voters.Contains(node.Id) || node is { IsInMemory: false, IsStandby: false });
        var waiting = Live().Count(node => !voters.Contains(node.Id) && !node.IsStandby);
        return IsVoterChangeInForce() && !MayBeGivenAVote()
            && (gone == 0 || (gone == 1 && waiting == 0 && voters.Count % 2 == 1))
            && voters.Count - gone >= Math.Min(world.Options.AutomaticVoters, live - ((live + 1) % 2));
    }

    /// <summary>
    /// Returns whether a node that was just lost may still be made a voter, for example in a slot that an operator emptied. If
    /// another voter stops meanwhile, the quorum may be lost, and no leader can foresee that (seeds 88144, 108089).
    /// </summary>
    private bool MayBeGivenAVote() => world.Nodes.Exists(node => node.GoneUs is { } since && world.Queue.NowUs - since < _newcomerUs);

    private SimNode? Core()
    {
        var voters = world.Checker.Configuration(world.Checker.Applied.Next).Voters;
        var gone = voters.Count(voter => world.Find(voter)!.Gone);
        return voters.Count - gone - 1 >= (voters.Count / 2) + 1 ? world.Find(_random.Pick(voters)) : null;
    }

    private IEnumerable<SimNode> Live() => world.Nodes.Where(node => node.IsUp);

    private void Await(long boundUs, string what, Func<bool> holds, string check = "liveness")
    {
        var end = world.Queue.NowUs + boundUs;
        while (!holds())
        {
            SimFailure.Require(
                world.Queue.NowUs < end,
                check, $"timed out after {boundUs / 1_000_000} s waiting until {what}. {Describe()}");
            world.Queue.RunUntil(world.Queue.NowUs + StepUs);
        }
    }

    private string Describe() => $"slot {world.Checker.Applied}; " + string.Join("; ", world.Nodes.Select(node => node.Replica is { } replica
        ? $"{node.Index} {node.Id}: applied {replica.Applied} leading {replica.IsLeading} leader {replica.Leader} voters {replica.Voters} behind {replica.IsBehind} highest {replica.Acceptor.Log.Highest}"
        : $"{node.Index} {node.Id}: down{(node.Gone ? " permanently" : "")}"));
}
