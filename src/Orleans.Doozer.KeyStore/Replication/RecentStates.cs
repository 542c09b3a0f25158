using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The state hashes after the last applied slots. A follower that is ahead of its leader compares an earlier one.
/// </summary>
/// <param name="alpha">How far a follower can be ahead.</param>
internal sealed class RecentStates(long alpha)
{
    private readonly AppliedState?[] _states = new AppliedState?[alpha + 1];

    public void Add(AppliedState state) => _states[state.Slot.Value % _states.Length] = state;

    /// <summary>Returns the state after a slot, or null if that slot is not among the last applied ones.</summary>
    public AppliedState? Find(Slot slot)
    {
        var state = _states[slot.Value % _states.Length];
        return state?.Slot == slot ? state : null;
    }
}

/// <summary>The values on which all replicas must agree after a slot (see <see cref="Heartbeat"/>).</summary>
internal readonly record struct AppliedState(Slot Slot, ulong Hash, Slot ConfigurationFrom);
