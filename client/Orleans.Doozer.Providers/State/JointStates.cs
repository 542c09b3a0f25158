using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer;

/// <summary>
/// The states whose writes can carry further changes. The key is the activation, because the workers of a stateless grain share
/// an ID. An ambient value would not do: Orleans merges queued writes, and runs them in the context of the first caller.
/// </summary>
internal sealed class JointStates
{
    private readonly ConditionalWeakTable<IGrainContext, ConcurrentDictionary<string, IJointState>> _states = [];
    private volatile IGrainContextAccessor? _accessor;

    /// <summary>Gets the calling activation, or null until the first state has been added.</summary>
    public IGrainContext? Caller => _accessor?.GrainContext;

    public void Add(IGrainContext activation, string stateName, IJointState state)
    {
        _accessor ??= activation.ActivationServices.GetRequiredService<IGrainContextAccessor>();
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
