namespace Orleans.Doozer;

/// <summary>A lock that belongs to an activation. Disposal stops its monitor first, so that a release is not a loss.</summary>
internal sealed class ActivationLock(IRevocableLock held, IDisposable monitor) : IRevocableLock
{
    private readonly Lazy<Task> _release = new(() => held.DisposeAsync().AsTask());
    private volatile bool _isDisposed;

    public string Name => held.Name;

    public Revision Token => held.Token;

    public CancellationToken Lost => held.Lost;

    public LeaseId Lease => held.Lease;

    public TransactionBuilder Transaction() => held.Transaction();

    public Task RevokeAsync() => _isDisposed ? Task.CompletedTask : held.RevokeAsync();

    public Task ConfirmReleaseAsync(CancellationToken cancellationToken) => held.ConfirmReleaseAsync(cancellationToken);

    /// <summary>Releases the lock once, without stopping its monitor.</summary>
    public Task ReleaseAsync() => _release.Value;

    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        monitor.Dispose();
        return new(ReleaseAsync());
    }
}
