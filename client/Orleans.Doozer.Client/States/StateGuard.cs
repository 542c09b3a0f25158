using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

#pragma warning disable CA2007 // The calls and the restores must run on the grain's scheduler.

namespace Orleans.Doozer;

/// <summary>
/// Keeps an activation from serving, saving or migrating the changes of a refused write after the call that made them.
/// </summary>
/// <remarks>
/// The guard reads the stored state into the activation when that call ends. It deactivates the grain only if that is unsafe,
/// because Orleans rejects a waiting call after it has forwarded it twice.
/// </remarks>
internal sealed class StateGuard : IGrainMigrationParticipant
{
    // The refused write may already have waited for 15 s, and its caller waits for 30 s.
    private static readonly TimeSpan MaxRestoreTime = TimeSpan.FromSeconds(5);

    private readonly IGrainContext _activation;
    private volatile GuardedState[] _states = [];
    private volatile string? _abandonedBecause;
    private volatile bool _hasServed;
    private volatile int _calls;
    private int _writes;
    private int _refusals;
    private Task? _restore;

    private StateGuard(IGrainContext activation) => _activation = activation;

    /// <summary>Gets the number of refusals so far. An operation undoes only those that had happened when it began.</summary>
    public int Refusals => Volatile.Read(ref _refusals);

    /// <summary>Gets whether a state in memory has changes that were refused.</summary>
    public bool HasRefusal => Array.Exists(_states, static state => state.Refusal is not null);

    /// <summary>Gets whether the grain has an <c>OnActivateAsync</c>, which may change its states, and has not served a call.</summary>
    public bool IsPreparing => !_hasServed && ActivationObjects.HasActivationCode(_activation);

    /// <summary>Makes a silo's guards see their calls. The filter must enclose all others, which may write a state too.</summary>
    public static void AddFilter(IServiceCollection services)
    {
        services.TryAddKeyedSingleton(DoozerClock.ServiceKey, TimeProvider.System);
        if (!services.Any(static each => !each.IsKeyedService && each.ImplementationType == typeof(CallFilter)))
        {
            services.Insert(0, ServiceDescriptor.Singleton<IIncomingGrainCallFilter, CallFilter>());
        }
    }

    /// <summary>Guards an activation. Call it before a state is created, so that the guard precedes it in a migration.</summary>
    public static void AddTo(IGrainContext activation)
    {
        if (Find(activation) is null)
        {
            var guard = new StateGuard(activation);
            activation.SetComponent(guard);
            activation.ObservableLifecycle.AddMigrationParticipant(guard);
        }
    }

    public static StateGuard? Find(IGrainContext activation) => activation.GetComponent<StateGuard>();

    public GuardedState? FindState(object storage, string name)
    {
        foreach (var state in _states)
        {
            if (state.Storage == storage && state.Name == name)
            {
                return state;
            }
        }

        return null;
    }

    /// <summary>Returns the entry of a state, which the first call adds. It must run on the grain's scheduler.</summary>
    public GuardedState GetState(object storage, string name)
    {
        if (FindState(storage, name) is { } known)
        {
            return known;
        }

        var state = new GuardedState(storage, name);
        _states = [.. _states, state];
        return state;
    }

    public void OnWriteStarted() => Interlocked.Increment(ref _writes);

    public void OnWriteEnded() => Interlocked.Decrement(ref _writes);

    /// <summary>Reports, on any thread, that a state in memory has changes that must not outlive the current call.</summary>
    /// <param name="state">The state.</param>
    /// <param name="access">Reaches the state in memory.</param>
    /// <param name="blocksWrites">Whether the changes must not even be corrected, because their events were dropped.</param>
    public void Refuse(GuardedState state, StateAccess access, bool blocksWrites)
    {
        state.Refuse(new(access, Interlocked.Increment(ref _refusals), blocksWrites));
        if (_hasServed && _calls == 0)
        {
            Abandon("the write belongs to no call");
        }
    }

    /// <summary>Deactivates the grain after its running calls, so that the next activation reads the stored states.</summary>
    public void Abandon(string cause)
    {
        _abandonedBecause ??= cause;
        _activation.DeactivateAfterFailure($"A write of its state has failed, and {cause}.");
    }

    /// <summary>Ends the dehydration before it reaches the states, which no other public member can prevent.</summary>
    public void OnDehydrate(IDehydrationContext dehydrationContext)
    {
        if (HasRefusal)
        {
            throw new OrleansException(
                $"Grain {GrainText.Describe(_activation.GrainId)} moves to another silo without its states, because one "
                + "has the changes of a failed write. The new activation reads them from their storages, so no action is needed.");
        }
    }

    public void OnRehydrate(IRehydrationContext rehydrationContext)
    {
    }

    private async Task RunAsync(IIncomingGrainCallContext call)
    {
        var isFirst = !_hasServed;
        if (IsPreparing)
        {
            Array.ForEach(_states, static state => state.OnActivated());
        }

        _calls++;
        _hasServed = true;
        try
        {
            // The first call follows a refusal during the activation, and an interleaving one can arrive during a restore.
            // Each new activation would repeat that refusal, so a grain that cannot be restored must still serve one call.
            if (_restore is not null || (_calls == 1 && HasRefusal && !(isFirst && FindObstacle(followsActivation: true) is not null)))
            {
                await RestoreAsync(followsActivation: isFirst);
                ThrowIfAbandoned();
            }

            await call.Invoke();
        }
        finally
        {
            if (HasRefusal)
            {
                await RestoreAsync(followsActivation: false);
            }

            _calls--;
        }
    }

    private void ThrowIfAbandoned()
    {
        if (_abandonedBecause is { } cause)
        {
            throw new OrleansException(
                $"Grain {GrainText.Describe(_activation.GrainId)} did not run the call, because a write of its state "
                + $"has failed, and {cause}. Repeat the call, which activates the grain again.");
        }
    }

    private Task RestoreAsync(bool followsActivation)
    {
        if (_abandonedBecause is not null)
        {
            return Task.CompletedTask;
        }

        return _restore ??= RestoreStatesAsync(hasOtherCalls: _calls > 1, followsActivation);
    }

    private async Task RestoreStatesAsync(bool hasOtherCalls, bool followsActivation)
    {
        // A write that the grain has not awaited starts in the next turn.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        try
        {
            if (hasOtherCalls || Volatile.Read(ref _writes) > 0)
            {
                Abandon("another call or write may have changed the state");
            }
            else if ((FindObstacle(followsActivation) ?? await ReadStatesAsync(followsActivation)) is { } obstacle)
            {
                Abandon(obstacle);
            }
        }
        catch (Exception exception)
        {
            Abandon($"reading the stored state has failed with {exception.GetType().Name}");
        }
        finally
        {
            _restore = null;
        }
    }

    /// <summary>Returns the reason why the refused states cannot be replaced, or null.</summary>
    private string? FindObstacle(bool followsActivation)
    {
        // A later write of the other state would store the refused call's changes to it.
        var states = ActivationObjects.ListStates(_activation);
        if (!followsActivation && states.Count > 1)
        {
            return "the same call may have changed another state";
        }

        // The grain's later changes through that reference would be acknowledged, but never written.
        var values = states.Count > 1 ? states.SelectMany(ActivationObjects.ValuesOf) : [];
        var isHeld = values.Concat(_states.Select(static state => state.Refusal?.Access.Get()))
            .Any(value => ActivationObjects.ReferTo(_activation, value));
        return isHeld ? "a field or a timer of the grain refers to the state's objects" : null;
    }

    /// <returns>Null if the activation has its stored states again, and otherwise the reason why it does not.</returns>
    private async Task<string?> ReadStatesAsync(bool followsActivation)
    {
        using var limit = new CancellationTokenSource(MaxRestoreTime, DoozerClock.Of(_activation.ActivationServices));
        foreach (var state in _states)
        {
            if (state.Refusal?.Access is not { } access)
            {
                continue;
            }

            var mayBePrepared = state.MayBePrepared && ActivationObjects.HasActivationCode(_activation);
            await access.ReadAsync(limit.Token).WaitAsync(limit.Token);
            if (mayBePrepared && (state.PreparedHash is not { } prepared || prepared != state.Hash!()))
            {
                return "the stored state lacks the changes of OnActivateAsync";
            }
        }

        // The activation may have moved a value from another state into the refused one.
        if (followsActivation && ActivationObjects.ListStates(_activation) is { Count: > 1 } states)
        {
            await Task.WhenAll(states.Select(state => state.ReadStateAsync(limit.Token))).WaitAsync(limit.Token);
        }

        return HasRefusal ? "reading the state has not replaced it" : null;
    }

    private sealed class CallFilter : IIncomingGrainCallFilter
    {
        public Task Invoke(IIncomingGrainCallContext context) => Find(context.TargetContext)?.RunAsync(context) ?? context.Invoke();
    }
}
