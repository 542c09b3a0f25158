using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>
/// The states whose writes can carry further changes. The key is the activation, because the workers of a stateless grain share
/// an ID. An ambient value would not do: Orleans merges queued writes, and runs them in the context of the first caller.
/// </summary>
/// <param name="accessor">Finds the calling activation, or is null if no grain calls the storage.</param>
internal sealed class JointStates(IGrainContextAccessor? accessor)
{
    private readonly ConditionalWeakTable<IGrainContext, ConcurrentDictionary<string, IJointState>> _states = [];

    /// <summary>Gets the calling activation. A read needs it too, because the first commit can begin during that read.</summary>
    public IGrainContext? Caller => accessor?.GrainContext;

    public void Add(IGrainContext activation, string stateName, IJointState state)
    {
        if (!_states.GetValue(activation, static _ => new(concurrencyLevel: 1, capacity: 1)).TryAdd(stateName, state))
        {
            throw new InvalidOperationException(
                $"Nothing was written, because grain {activation.GrainId} has two states named '{stateName}' in one storage. "
                + "Rename one of them.");
        }
    }

    public IJointState? Find(IGrainContext? caller, GrainId grain, string stateName)
    {
        if (caller is null || !_states.TryGetValue(caller, out var states) || caller.GrainId != grain)
        {
            return null;
        }

        return states.GetValueOrDefault(stateName);
    }
}
