namespace Orleans.Doozer;

/// <summary>Reaches a state in a grain's memory. Both functions must run on the grain's scheduler.</summary>
/// <param name="Get">Returns the state.</param>
/// <param name="ReadAsync">Replaces it with the stored state.</param>
internal sealed record StateAccess(Func<object?> Get, Func<CancellationToken, Task> ReadAsync);

/// <summary>The last refusal of the changes that a state has in memory.</summary>
/// <param name="Access">Reaches the state.</param>
/// <param name="Number">The refusal's position among those of the activation.</param>
/// <param name="BlocksWrites">Whether the changes must not be written, because their events were dropped.</param>
internal sealed record StateRefusal(StateAccess Access, int Number, bool BlocksWrites);

/// <summary>What a <see cref="StateGuard"/> knows about one state of its activation. Any thread may report to it.</summary>
internal sealed class GuardedState(object storage, string name)
{
    private readonly Lock _lock = new();
    private volatile StateRefusal? _refusal;
    private volatile bool _mayBePrepared = true;

    public object Storage => storage;

    public string Name => name;

    /// <summary>Gets or sets the supplier of the events that are committed with the state.</summary>
    public IJointState? Joint { get; set; }

    public StateRefusal? Refusal => _refusal;

    /// <summary>Gets or sets the function that hashes the state in memory. A state that has migrated has none.</summary>
    public Func<UInt128?>? Hash { get; set; }

    /// <summary>Gets whether the state in memory may still have changes of <c>OnActivateAsync</c> that were never written.</summary>
    public bool MayBePrepared => _mayBePrepared;

    /// <summary>Gets the hash of the state as <c>OnActivateAsync</c> has left it, or null if that is unknown.</summary>
    public UInt128? PreparedHash { get; private set; }

    public void OnActivated()
    {
        if (Refusal is null)
        {
            _mayBePrepared = true;
            PreparedHash = Hash?.Invoke();
        }
    }

    public void Refuse(StateRefusal refusal)
    {
        lock (_lock)
        {
            _refusal = refusal with { BlocksWrites = refusal.BlocksWrites || _refusal is { BlocksWrites: true } };
        }
    }

    /// <summary>Reports that a read, a write or a clear has made the state in memory equal to the stored one.</summary>
    /// <param name="refusals">The value of <see cref="StateGuard.Refusals"/> when that operation began.</param>
    public void OnStored(int refusals)
    {
        lock (_lock)
        {
            _mayBePrepared = false;
            if (_refusal?.Number <= refusals)
            {
                _refusal = null;
            }
        }
    }
}
