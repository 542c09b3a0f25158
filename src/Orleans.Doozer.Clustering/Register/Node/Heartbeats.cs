using System.Collections.Immutable;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Signs of life of silos, beside the register: in the memories of a majority of its acceptors, so that a reader meets the newest one
/// and none costs a ballot or a sync. Losing them makes silos look silent until their next one, which only makes others probe them.
/// </summary>
/// <param name="peers">Who keeps the register.</param>
/// <param name="acceptor">Knows which silos there are.</param>
/// <param name="calls">The way to the others.</param>
/// <param name="time">The clock.</param>
internal sealed class Heartbeats(KnownPeers peers, DurableAcceptor acceptor, AcceptorCalls calls, TimeProvider time)
{
    private const int Limit = 4096;

    // Clocks differ. But a sign of the far future would be the newest one for ever, and its silo never silent: it is kept as one of tomorrow.
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromDays(1);
    private readonly Dictionary<string, long> _newest = new(StringComparer.Ordinal);

    /// <summary>Notes signs of life at a majority, and gathers the newest ones that it knows.</summary>
    /// <returns>Whether there was a majority.</returns>
    public async Task<bool> ExchangeAsync(ImmutableArray<SiloTime> heartbeats, Dictionary<string, long> newest, CancellationToken cancellationToken)
    {
        if (peers.Acceptors is not { IsEmpty: false } acceptors)
        {
            return false;
        }

        var quorum = new Quorum(new VotingConfiguration(acceptors.Select(peer => peer.Node)));
        var problems = new Problems();
        var asked = acceptors.Select(peer => peer.Node == peers.Self.Node
            ? Task.FromResult<(NodeId, RegisterReply?)>((peer.Node, Answer(heartbeats)))
            : calls.AskAsync(peer, new HeartbeatRequest(heartbeats), problems)).ToList();
        await foreach (var answer in Task.WhenEach(asked).WithCancellation(cancellationToken))
        {
            if (await answer is (var from, AliveReply reply))
            {
                Merge(reply.Alive, newest);
                if (quorum.Add(from))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>What this node answers: it notes the signs, and returns all that it knows.</summary>
    public AliveReply Answer(ImmutableArray<SiloTime> heartbeats)
    {
        lock (_newest)
        {
            Merge(heartbeats, _newest);

            if (_newest.Count > Limit)
            {
                Shorten(acceptor.Votes.Accepted?.Rows);
            }

            return new AliveReply([.. _newest.Select(heartbeat => new SiloTime(heartbeat.Key, heartbeat.Value))]);
        }
    }

    // A list that only grew would in the end not fit into a frame. What is in no row of the table goes first, whoever makes silos up; then old generations.
    private void Shorten(ImmutableSortedDictionary<string, MembershipRow>? rows)
    {
        foreach (var (silo, _) in _newest.OrderBy(heartbeat => rows?.ContainsKey(heartbeat.Key) == true).ThenBy(heartbeat => heartbeat.Value).Take(_newest.Count - Limit).ToList())
        {
            _newest.Remove(silo);
        }
    }

    private void Merge(ImmutableArray<SiloTime> heartbeats, Dictionary<string, long> newest)
    {
        var latest = (time.GetUtcNow() + MaxClockSkew).UtcTicks;
        foreach (var heartbeat in heartbeats)
        {
            newest[heartbeat.Silo] = Math.Max(Math.Min(heartbeat.Ticks, latest), newest.GetValueOrDefault(heartbeat.Silo));
        }
    }
}
