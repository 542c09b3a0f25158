using System.Collections.Concurrent;
using System.Collections.Immutable;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// This node's view of the acceptors and of node addresses. These are only routing hints and never affect which votes count: the
/// register's value names its acceptors, and each vote names its node.
/// </summary>
internal sealed class KnownPeers(NodeId self, TimeProvider? time = null)
{
    private const int AddressLimit = 256;

    // After this time an acceptor is tried at its registered address again, even if it answers at another one.
    private static readonly TimeSpan AbsenceDuration = TimeSpan.FromSeconds(3);
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly ConcurrentDictionary<NodeId, string> _reportedAddresses = new();
    private readonly ConcurrentDictionary<NodeId, long> _absent = new();
    private volatile Tuple<long, ImmutableArray<RegisterPeer>> _acceptors = Tuple.Create(0L, ImmutableArray<RegisterPeer>.Empty);

    /// <summary>Gets or sets this node. Its address is empty until it listens.</summary>
    public RegisterPeer Self { get; set; } = new(self, "");

    public ImmutableArray<RegisterPeer> Acceptors => _acceptors.Item2;

    /// <summary>Gets the number of changes of the acceptor set.</summary>
    public long Version => _acceptors.Item1;

    public void Learn(RegisterVotes votes) => Learn(votes.KnownVersion, votes.KnownAcceptors);

    public void Learn(long version, ImmutableArray<RegisterPeer> acceptors)
    {
        if (version > Version && acceptors.Length > 0)
        {
            _acceptors = Tuple.Create(version, acceptors);
        }
    }

    /// <summary>
    /// Records the address that a node reported in a hello. Correcting the addresses in the register takes a majority, which
    /// could not form otherwise if all nodes moved at once.
    /// </summary>
    public void RecordAddress(NodeId node, string address)
    {
        if (!node.IsNone && node != self && RegisterAddress.TryParse(address, out _, out _)
            && (_reportedAddresses.Count < AddressLimit || _reportedAddresses.ContainsKey(node)))
        {
            _reportedAddresses[node] = address;
        }
    }

    /// <summary>
    /// Returns the address at which to call an acceptor, normally the one in the register, which a majority confirmed. A hello
    /// can impersonate a node and capture its vote, so a reported address is used only when no majority is reachable at the
    /// registered addresses.
    /// </summary>
    public string AddressOf(RegisterPeer peer) =>
        IsAbsent(peer.Node) && Acceptors.Count(acceptor => !IsAbsent(acceptor.Node)) <= Acceptors.Length / 2
            ? _reportedAddresses.GetValueOrDefault(peer.Node, peer.Address)
            : peer.Address;

    /// <summary>Returns the address that a node reported last, or null if it has reported none.</summary>
    public string? ReportedAddressOf(NodeId node) => _reportedAddresses.GetValueOrDefault(node);

    /// <summary>Gets the addresses that other nodes reported.</summary>
    public IEnumerable<string> ReportedAddresses => _reportedAddresses.Values;

    /// <summary>Records that the node could not be reached at <paramref name="address"/>.</summary>
    public void MarkUnreachable(RegisterPeer peer, string address)
    {
        if (address == peer.Address)
        {
            _absent[peer.Node] = _time.GetTimestamp();
        }
        else
        {
            _reportedAddresses.TryRemove(KeyValuePair.Create(peer.Node, address));
        }
    }

    private bool IsAbsent(NodeId node) => _absent.TryGetValue(node, out var since) && _time.GetElapsedTime(since) < AbsenceDuration;
}
