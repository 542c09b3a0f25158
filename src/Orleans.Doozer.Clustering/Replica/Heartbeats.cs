using System.Collections.Immutable;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Keeps silo heartbeats in the memory of a majority of the acceptors, outside the register. A reader therefore sees the newest
/// one, and a heartbeat costs no ballot or fsync. If they are lost, a silo looks unresponsive until its next heartbeat, which
/// only causes other silos to probe it.
/// </summary>
internal sealed class Heartbeats(KnownPeers peers, DurableAcceptor acceptor, AcceptorCalls calls, TimeProvider time)
{
    private const int MaxEntries = 4096;

    // A heartbeat far in the future would stay the newest and keep its silo looking alive, so timestamps are capped.
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromDays(1);
    private readonly Dictionary<string, long> _newest = new(StringComparer.Ordinal);
    private string? _tableEtag;

    /// <summary>
    /// Records heartbeats at a majority or, if there are none, merges the newest ones that it knows into <paramref name="newest"/>.
    /// </summary>
    /// <returns>Whether a majority answered.</returns>
    public async Task<bool> ExchangeAsync(
        ImmutableArray<SiloTime> heartbeats, Dictionary<string, long> newest, CancellationToken cancellationToken)
    {
        if (peers.Acceptors is not { IsEmpty: false } acceptors)
        {
            return false;
        }

        var quorum = new Quorum(new VotingConfiguration(acceptors.Select(peer => peer.Node)));
        var problems = new PeerErrors();
        var pending = acceptors.Select(peer => peer.Node == peers.Self.Node
            ? Task.FromResult<(NodeId, RegisterReply?)>((peer.Node, Record(heartbeats)))
            : calls.CallAsync(peer, new HeartbeatRequest(heartbeats), problems)).ToList();
        await foreach (var answer in Task.WhenEach(pending).WithCancellation(cancellationToken))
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

    /// <summary>Records heartbeats on this node or, if there are none, returns all that it knows.</summary>
    public AliveReply Record(ImmutableArray<SiloTime> heartbeats)
    {
        lock (_newest)
        {
            var table = acceptor.Votes.Accepted;
            ForgetDeparted(table);
            if (heartbeats.IsEmpty)
            {
                return new AliveReply([.. _newest.Select(heartbeat => new SiloTime(heartbeat.Key, heartbeat.Value))]);
            }

            Merge(heartbeats, _newest);
            if (_newest.Count > MaxEntries)
            {
                EvictExcess(table?.Rows);
            }

            return new AliveReply([]);
        }
    }

    // A heartbeat without a row stays until the table changes, because this acceptor may have missed the row's insertion. That of
    // a dead silo stays as long as its row, whose age it determines.
    private void ForgetDeparted(RegisterState? table)
    {
        if (table is null || table.TableEtag == _tableEtag)
        {
            return;
        }

        _tableEtag = table.TableEtag;
        foreach (var silo in _newest.Keys.Where(silo => !table.Rows.ContainsKey(silo)).ToList())
        {
            _newest.Remove(silo);
        }
    }

    // An unbounded list would outgrow a frame. Silos without a row in the table are evicted first, then the oldest heartbeats.
    private void EvictExcess(ImmutableSortedDictionary<string, MembershipRow>? rows)
    {
        var evicted = _newest.OrderBy(heartbeat => rows?.ContainsKey(heartbeat.Key) == true)
            .ThenBy(heartbeat => heartbeat.Value).Take(_newest.Count - MaxEntries).ToList();
        foreach (var (silo, _) in evicted)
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
