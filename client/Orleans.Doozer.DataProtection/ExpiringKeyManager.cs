using Microsoft.AspNetCore.DataProtection.KeyManagement;

namespace Orleans.Doozer;

/// <summary>Wraps the application's key manager, so that the cached key ring can also be expired from outside.</summary>
internal sealed class ExpiringKeyManager(IKeyManager inner, KeySupplier supplier) : IKeyManager, IDisposable
{
    private readonly Lock _lock = new();
    private CancellationTokenSource? _expiration;

    /// <summary>Gets whether no load of the key ring has started since <see cref="Expire"/>.</summary>
    public bool IsExpired => Volatile.Read(ref _expiration) is null;

    public void Expire()
    {
        lock (_lock)
        {
            _expiration?.Cancel();
            _expiration?.Dispose();
            _expiration = null;
        }
    }

    // Each load of the key ring calls this before it reads the keys.
    public CancellationToken GetCacheExpirationToken()
    {
        lock (_lock)
        {
            if (_expiration is not { IsCancellationRequested: false })
            {
                _expiration?.Dispose();
                _expiration = CancellationTokenSource.CreateLinkedTokenSource(inner.GetCacheExpirationToken());
            }

            return _expiration.Token;
        }
    }

    public IKey CreateNewKey(DateTimeOffset activationDate, DateTimeOffset expirationDate) =>
        supplier.CreateNewKey(activationDate, expirationDate);

    public IReadOnlyCollection<IKey> GetAllKeys() => supplier.GetAllKeys();

    public void RevokeKey(Guid keyId, string? reason = null) => inner.RevokeKey(keyId, reason);

    public void RevokeAllKeys(DateTimeOffset revocationDate, string? reason = null) =>
        inner.RevokeAllKeys(revocationDate, reason);

    public void Dispose() => Expire();
}
