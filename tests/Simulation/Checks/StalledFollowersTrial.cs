using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Stalls the disks of all followers while a write, a revocation and an expiry are pending. The established leader must keep
/// renewing another lease. The followers then decide those slots first, and no renewal may overtake the revocation.
/// </summary>
internal sealed class StalledFollowersTrial(World world, DeterministicRandom random, SimNode leader)
{
    private const long StepUs = 500_000;
    private const long RecoveryUs = 20_000_000;
    private const int LongTtlMs = 60_000;
    private const int ShortTtlMs = 1_500;
    private static readonly LeaseId Kept = new(0x57a1);
    private static readonly LeaseId Revoked = new(0x57a2);
    private static readonly LeaseId Abandoned = new(0x57a3);
    private readonly Ballot _ballot = leader.Replica!.Ballot;

    private bool IsEstablished => leader.Replica is { IsLeading: true } replica && replica.Ballot == _ballot;

    public void Run()
    {
        if (world.Options.GateAllReplies)
        {
            // Unlike the runtime, such a host makes the replies to heartbeats wait for its disk too.
            return;
        }

        Propose(new([], [Grant(Kept, LongTtlMs), Grant(Revoked, LongTtlMs), Grant(Abandoned, ShortTtlMs)], []));
        Pass();
        if (!IsEstablished || !leader.Replica!.Machine!.Current.Get(Kept.Path).Revision.IsFile)
        {
            return;
        }

        world.Trace.Add("stall followers", leader.Index);
        var followers = world.Nodes.FindAll(node => node.IsUp && node != leader);
        world.Holders.AreWritesStalled = true;
        followers.ForEach(node => node.Disk.Hang());
        ProposeChanges(followers.Count > 0 ? random.Pick(followers).Id : NodeId.None);
        for (var rounds = random.Between(2, 14); rounds > 0; rounds--)
        {
            var isRenewed = false;
            Renew(Revoked, () => { });
            Renew(Kept, () => isRenewed = true);
            Pass();
            SimFailure.Require(
                isRenewed, "stalled followers", $"node {leader.Index} did not renew a lease while its followers' disks stalled");
        }

        leader.LosesVotes = true;
        followers.ForEach(node => node.Disk.Resume());
        Pass();
        Renew(Revoked, () => { });
        Pass();
        leader.LosesVotes = false;

        // The leader's retries have backed off, and expiries are due again only once it has caught up.
        var endUs = world.Queue.NowUs + RecoveryUs;
        while (world.Holders.Exists(Abandoned))
        {
            SimFailure.Require(world.Queue.NowUs < endUs, "liveness", $"lease {Abandoned} outlived the stall");
            Pass();
        }

        world.Holders.AreWritesStalled = false;
    }

    private static DoozerWrite Grant(LeaseId lease, int ttlMs) =>
        new(WriteKind.Set, lease.Path, Encoding.UTF8.GetBytes($"{ttlMs} trial"));

    private void ProposeChanges(NodeId origin)
    {
        DoozerWrite[] revocation = [new(WriteKind.Delete, Revoked.Path)];
        DoozerCompare[] isMissing = [new(Revoked.Path, CompareKind.At, Revision.Missing)];
        Propose(new([], [new(WriteKind.Set, "/stalled")], []), origin);
        Propose(random.Chance(500) ? new([], revocation, []) : new(isMissing, [], revocation), origin);
    }

    private void Propose(DoozerTransaction transaction, NodeId origin = default)
    {
        var request = new RequestId(random.Guid(), 1, world.Checker.Applied.Value);
        leader.Run(() => leader.Propose(CommandCodec.Encode(new(request, transaction)), _ => { }, origin));
    }

    private void Renew(LeaseId lease, Action renewed) => leader.Run(() => world.Holders.Renew(leader, lease, remaining =>
    {
        if (remaining is [>= 0])
        {
            renewed();
        }
    }));

    private void Pass() => world.Queue.RunUntil(world.Queue.NowUs + StepUs);
}
