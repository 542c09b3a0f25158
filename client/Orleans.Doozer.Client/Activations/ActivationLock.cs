namespace Orleans.Doozer;

/// <summary>A lock that belongs to an activation. Disposal stops its monitor first, so that a release is not a loss.</summary>
internal sealed class ActivationLock(IDoozerLock held, IDisposable monitor, Lazy<Task> release) : IDoozerLock
{
    public string Name => held.Name;

    public Revision Token => held.Token;

    public CancellationToken Lost => held.Lost;

    public LeaseId Lease => held.Lease;

    public TransactionBuilder Transaction() => held.Transaction();

    public ValueTask DisposeAsync()
    {
        monitor.Dispose();
        return new(release.Value);
    }
}
