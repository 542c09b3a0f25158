using System.Security.Cryptography;
using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption;
using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption.ConfigurationModel;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;

namespace Orleans.Doozer;

/// <summary>Supplies the key that a load of the key ring asks for, and stores a new one only if that helps.</summary>
/// <remarks>Each stored key makes all instances reload. If it did not satisfy them, they would create keys without end.</remarks>
internal sealed class KeyCreator(IKeyManager keys, KeyFiles files)
{
    // ASP.NET Core tolerates this difference between clocks when it chooses the default key.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(5);

    private volatile IKey? _last;

    public IKey Supply(DateTimeOffset activation, DateTimeOffset expiration)
    {
        // ASP.NET Core can prefer a key that is revoked or that this instance cannot decrypt. It then asks on every load.
        if (_last is { } last && (activation - last.ActivationDate).Duration() <= ClockSkew && IsStoredAndValid(last))
        {
            return last;
        }

        // A key that is dated before the latest revocation would protect data that no instance accepts. The dates come from the
        // start of the load and from this machine's clock, so they can precede a revocation that the load has already read.
        var (path, revokedBefore) = files.ReadLatestRevocation();
        if (activation < revokedBefore)
        {
            activation = revokedBefore;
        }

        // ASP.NET Core does not use the application's TimeProvider.
        var ahead = revokedBefore - DateTimeOffset.UtcNow;
        if (ahead <= TimeSpan.Zero)
        {
            _last = keys.CreateNewKey(activation, expiration);
            return _last;
        }

        if (ahead <= ClockSkew && keys is IInternalXmlKeyManager xml)
        {
            _last = xml.CreateNewKey(Guid.NewGuid(), creationDate: revokedBefore, activation, expiration);
            return _last;
        }

        // A key that is dated so far ahead would escape later revocations.
        return new MissingKey(path, revokedBefore);
    }

    private bool IsStoredAndValid(IKey key) => keys.GetAllKeys().Any(stored => stored.KeyId == key.KeyId && !stored.IsRevoked);

    /// <summary>Lets the load complete, because a failed load would keep the earlier ring and accept its revoked keys.</summary>
    private sealed class MissingKey(string revocation, DateTimeOffset revokedBefore) : IKey
    {
        public Guid KeyId => Guid.Empty;

        public DateTimeOffset CreationDate => DateTimeOffset.MinValue;

        public DateTimeOffset ActivationDate => DateTimeOffset.MinValue;

        // The ring expires with its default key.
        public DateTimeOffset ExpirationDate => revokedBefore;

        public bool IsRevoked => false;

        public IAuthenticatedEncryptorDescriptor Descriptor => throw Failure();

        public IAuthenticatedEncryptor CreateEncryptor() => throw Failure();

        private CryptographicException Failure() => new(
            $"Cannot create a Data Protection key: {revocation} revokes all keys created before {revokedBefore:u}, which is in "
            + "the future. Call RevokeAllKeys with the current time, and then delete that file.");
    }
}
