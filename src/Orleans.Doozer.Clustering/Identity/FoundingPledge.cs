using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// The founder that a node without a cluster stands by, one at a time. A founder needs all nodes on its list: so of two whose lists share a node only one founds,
/// though neither may know the other.
/// </summary>
internal sealed class FoundingPledge
{
    private readonly Lock _lock = new();
    private RegisterPeer? _founder;
    private long _round;
    private long _askedIn;

    public RegisterPeer? Founder
    {
        get
        {
            lock (_lock)
            {
                return _founder;
            }
        }
    }

    /// <summary>The node begins to ask the others how they stand.</summary>
    public void BeginRound()
    {
        lock (_lock)
        {
            _round++;
        }
    }

    /// <summary>A founder asks for it.</summary>
    /// <returns>Whether the node stands by this one.</returns>
    public bool Ask(RegisterPeer founder)
    {
        lock (_lock)
        {
            if (_founder is { } other && other.Node != founder.Node)
            {
                return false;
            }

            (_founder, _askedIn) = (founder, _round);
            return true;
        }
    }

    /// <summary>Ends it when the founder has said that it founds nothing, or another node is at its address. What was said before it asked does not count.</summary>
    public void Review(IReadOnlyDictionary<string, WelcomeReply> answers)
    {
        lock (_lock)
        {
            if (_founder is { } founder && _askedIn < _round && answers.TryGetValue(founder.Address, out var answer)
                && !(answer.Node == founder.Node && answer.KnownAcceptors.Any(peer => peer.Node == founder.Node)))
            {
                _founder = null;
            }
        }
    }

    /// <summary>The node itself founds nothing for now.</summary>
    public void GiveUp(NodeId self)
    {
        lock (_lock)
        {
            _founder = _founder is { } founder && founder.Node == self ? null : _founder;
        }
    }
}
