using System.Collections.Concurrent;
using Orleans.Doozer.Protocol;

namespace Doozer.Cli.Calls;

/// <summary>
/// The nodes that have reported a missing quorum since one last served. Pipelined requests share them, because a node takes
/// seconds for each report, and the first one closes its connection.
/// </summary>
internal sealed class QuorumRefusals
{
    private readonly ConcurrentQueue<string> _addresses = [];
    private volatile Response? _last;
    private volatile bool _isFinal;

    internal IEnumerable<string> Addresses => _addresses;

    /// <summary>Gets the latest report, or null if there is none.</summary>
    internal Response? Last => _last;

    /// <summary>Gets whether no other node could be reached, so that <see cref="Last"/> answers every pending request.</summary>
    internal bool IsFinal => _isFinal;

    internal void Add(string address, Response refusal)
    {
        _last = refusal;
        _addresses.Enqueue(address);
    }

    internal void Finish() => _isFinal = true;
}
