namespace Orleans.Doozer;

/// <summary>A lock that the library may release for its holder. The holder's work must be canceled before that.</summary>
internal interface IRevocableLock : IDoozerLock
{
    /// <summary>Cancels <see cref="IDoozerLock.Lost"/> unless the lock is disposed, and waits for its callbacks.</summary>
    Task RevokeAsync();

    /// <summary>Waits after the disposal until the lock is free, its lease has expired, or the token is canceled.</summary>
    Task ConfirmReleaseAsync(CancellationToken cancellationToken);
}

/// <summary>Adds revocation to a handle from an application's own <see cref="IDoozer"/>.</summary>
internal sealed class RevocableLock : IRevocableLock
{
    private readonly IDoozerLock _held;
#pragma warning disable CA2213 // Applications use the token after a release, and the source holds only memory.
    private readonly CancellationTokenSource _lost = new();
#pragma warning restore CA2213
    private readonly CancellationTokenRegistration _link;
    private volatile bool _isReleased;

    private RevocableLock(IDoozerLock held)
    {
        _held = held;
        _link = held.Lost.UnsafeRegister(_ => _lost.Cancel(), null);
    }

    public string Name => _held.Name;

    public Revision Token => _held.Token;

    public CancellationToken Lost => _lost.Token;

    public LeaseId Lease => _held.Lease;

    public static IRevocableLock From(IDoozerLock held) => held as IRevocableLock ?? new RevocableLock(held);

    /// <summary>Revokes a lock, and then releases it, even if a callback of the holder throws or blocks.</summary>
    public static async Task RevokeAndReleaseAsync(IRevocableLock held, Func<ValueTask> release)
    {
        // The callbacks cancel the tokens that are linked to Lost, so they precede the release too.
        var revoking = held.RevokeAsync();
        await revoking.WaitAsync(ReleaseTimeout.Duration).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await release().ConfigureAwait(false);
        if (revoking.IsFaulted)
        {
            await revoking.ConfigureAwait(false);
        }
    }

    public TransactionBuilder Transaction() => _held.Transaction();

    public Task RevokeAsync() => _isReleased ? Task.CompletedTask : _lost.CancelAsync();

    // The handle's own disposal is the only confirmation that its interface offers.
    public Task ConfirmReleaseAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _isReleased = true;
        await _held.DisposeAsync().ConfigureAwait(false);
        _link.Unregister();
    }
}
