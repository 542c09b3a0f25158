using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Applies the injected bugs that affect messages.</summary>
internal sealed class Mangler(World world)
{
    private readonly Dictionary<(int Leader, int Follower), long> _followedUs = [];

    /// <summary>Returns the messages that a node receives in place of an arriving one.</summary>
    public IEnumerable<Message> Arrives(SimNode node, SimNode from, Message message)
    {
        if (message is HeartbeatReply or Accepted && node.Replica!.IsLeading)
        {
            _followedUs[(node.Index, from.Index)] = world.Queue.NowUs;
        }

        if (world.InjectedBug == InjectedBug.LearnerMixesBallots && message is Heartbeat heartbeat && node.HasState)
        {
            var own = node.Replica!.Acceptor.Log.Page(node.Replica.Applied.Next, heartbeat.DecidedTo, 1 << 20).Entries;
            yield return new Fetched(own, heartbeat.DecidedTo, false, NodeId.None, Ballot.Zero);
        }

        if (world.InjectedBug == InjectedBug.LearnerSkipsGap && message is Fetched { Entries.Length: > 1 } fetched)
        {
            yield return fetched with { Entries = [.. fetched.Entries.Skip(1).Select(entry => entry with { Slot = new(entry.Slot.Value - 1) })] };
            yield break;
        }

        yield return (world.InjectedBug, message) switch
        {
            (InjectedBug.AcceptMarksOwnSlotDecided, Accept accept) => accept with { DecidedTo = accept.Entry.Slot },
            (InjectedBug.HeartbeatIntervalNotAnnounced, Heartbeat beat) => beat with { RestMs = 0 },
            (InjectedBug.TakesOverWithoutOffer, Heartbeat beat) => beat with { OffersLeadership = true },
            _ => message,
        };
    }

    /// <summary>Replaces a rejection with the reply of an acceptor that ignores its promise.</summary>
    public Message? Replies(SimNode node, Message message, Message? reply, Effects effects)
    {
        if (world.InjectedBug == InjectedBug.PreVoteIgnoresLeader && reply is PreVoteReply preVote)
        {
            return preVote with { Granted = true };
        }

        if (world.InjectedBug != InjectedBug.AcceptsBelowPromise || message is not Accept { Entry: var entry }
            || reply is not Rejected)
        {
            return reply;
        }

        var log = node.Replica!.Acceptor.Log;
        if (entry.Slot <= log.ReleasedTo || log[entry.Slot] is { } held && held.Ballot >= entry.Ballot)
        {
            return reply;
        }

        log.Put(entry);
        effects.Writes.Add(new AcceptWrite(entry));
        return new Accepted(entry.Ballot, entry.Slot);
    }

    /// <summary>Returns the reply that the node actually sends.</summary>
    public Message Leaves(SimNode node, Message reply) => (world.InjectedBug, reply) switch
    {
        (InjectedBug.PromiseHidesHighestVote, Promise { Entries.Length: > 0 } promise) =>
            promise with { Entries = promise.Entries[..^1], More = false },
        (InjectedBug.ReconfigurationBarrierSkipped, AppliedReply) => new AppliedReply(new Slot(1L << 40)),
        (InjectedBug.FetchReturnsUndecided, Fetched { SnapshotNeeded: false } fetched) =>
            fetched with
            {
                Entries = [.. fetched.Entries, .. node.Replica!.Acceptor.Log.Page(
                    fetched.DecidedTo.Next, new(long.MaxValue), 1 << 20).Entries],
            },
        _ => reply,
    };

    /// <summary>Returns the report of a leader's vote that accompanies an Accept, although the vote is not durable yet.</summary>
    public Heartbeat? PrematureReport(SimNode leader, Message sent)
    {
        if (world.InjectedBug != InjectedBug.VoteReportedBeforeSync || sent is not Accept { IsReported: true, Entry: var entry }
            || leader.Replica is not { Machine: { } machine } replica)
        {
            return null;
        }

        var (_, configurations) = replica.Capture(replica.Applied);
        return new(entry.Ballot, replica.Applied, configurations[^1].From, machine.ChainHash, Round: 0, VotedTo: entry.Slot);
    }

    /// <summary>Returns whether the host forges a reply instead of sending the message.</summary>
    public bool AnsweredLocally(SimNode node, Outgoing outgoing)
    {
        switch (world.InjectedBug, outgoing.Message)
        {
            // Round 0 is a probe of flow control, not a read.
            case (InjectedBug.ReadWithoutQuorum, HighestAcceptedQuery { Round: > 0 } query):
                var own = new HighestAccepted(query.Round, node.Replica!.Acceptor.Log.Highest);
                node.RunLater(0, () => node.Receive(world.Find(outgoing.To)!, Caller.None, own));
                return true;
            case (InjectedBug.ReadReliesOnElectionTimeout, HighestAcceptedQuery { Round: > 0 } query)
                when IsFollowedBy(node, world.Find(outgoing.To)!):
                var known = new HighestAccepted(query.Round, node.Replica!.Acceptor.Log.Highest);
                node.RunLater(0, () => node.Receive(world.Find(outgoing.To)!, Caller.None, known));
                return true;
            case (InjectedBug.VoteForged, Accept accept):
                var vote = new Accepted(accept.Entry.Ballot, accept.Entry.Slot);
                node.RunLater(0, () => node.Receive(world.Find(outgoing.To)!, Caller.None, vote));
                return false;
            default:
                return false;
        }
    }

    private bool IsFollowedBy(SimNode node, SimNode follower) => node.Replica!.IsLeading
        && _followedUs.TryGetValue((node.Index, follower.Index), out var followedUs)
        && world.Queue.NowUs - followedUs < world.Options.Times.ElectionMinMs * 800;
}
