using System.Collections.Concurrent;
using System.Collections.Immutable;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Who keeps the register, and where nodes are, as far as this node knows. Hints whom to ask, never a reason to count a vote: the
/// register's value itself names its acceptors, and a vote names its node.
/// </summary>
internal sealed class KnownPeers(NodeId self, TimeProvider? time = null)
{
    private const int AddressLimit = 256;

    // Then an acceptor is looked for at its own address again, whoever answers elsewhere in its name.
    private static readonly TimeSpan Absence = TimeSpan.FromSeconds(3);
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly ConcurrentDictionary<NodeId, string> _moved = new();
    private readonly ConcurrentDictionary<NodeId, long> _absent = new();
    private volatile Tuple<long, ImmutableArray<RegisterPeer>> _acceptors = Tuple.Create(0L, ImmutableArray<RegisterPeer>.Empty);

    /// <summary>This node; its address is empty until it listens.</summary>
    public RegisterPeer Self { get; set; } = new(self, "");

    public ImmutableArray<RegisterPeer> Acceptors => _acceptors.Item2;

    /// <summary>Counts changes of the acceptors.</summary>
    public long Version => _acceptors.Item1;

    public void Learn(long version, ImmutableArray<RegisterPeer> acceptors)
    {
        if (version > Version && acceptors.Length > 0)
        {
            _acceptors = Tuple.Create(version, acceptors);
        }
    }

    /// <summary>
    /// Notes from where a node greeted. The addresses in the register can be corrected only by a majority, which nodes that all moved at
    /// once could not form.
    /// </summary>
    public void NoteAddress(NodeId node, string address)
    {
        if (!node.IsNone && node != self && RegisterAddress.TryParse(address, out _, out _)
            && (_moved.Count < AddressLimit || _moved.ContainsKey(node)))
        {
            _moved[node] = address;
        }
    }

    /// <summary>
    /// Where to ask an acceptor: at the address in the register, which a majority confirmed. Anybody can greet in the name of another node and so take its
    /// vote; what was greeted counts only when so many acceptors are not where the register says that no majority is left to correct it.
    /// </summary>
    public string AddressOf(RegisterPeer peer) =>
        IsAbsent(peer.Node) && Acceptors.Count(acceptor => !IsAbsent(acceptor.Node)) <= Acceptors.Length / 2
            ? _moved.GetValueOrDefault(peer.Node, peer.Address)
            : peer.Address;

    /// <summary>Where a node greeted from last; null when it never did.</summary>
    public string? ReportedAddressOf(NodeId node) => _moved.GetValueOrDefault(node);

    /// <summary>From where others greeted.</summary>
    public IEnumerable<string> ReportedAddresses => _moved.Values;

    /// <summary>The node is not at <paramref name="address"/>.</summary>
    public void NotAt(RegisterPeer peer, string address)
    {
        if (address == peer.Address)
        {
            _absent[peer.Node] = _time.GetTimestamp();
        }
        else
        {
            _moved.TryRemove(KeyValuePair.Create(peer.Node, address));
        }
    }

    private bool IsAbsent(NodeId node) => _absent.TryGetValue(node, out var since) && _time.GetElapsedTime(since) < Absence;
}
