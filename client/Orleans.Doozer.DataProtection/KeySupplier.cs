using System.Security.Cryptography;
using System.Threading.Channels;
using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption;
using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption.ConfigurationModel;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>Supplies a load of the key ring with the stored keys, and with a new key if it asks for one.</summary>
/// <remarks>
/// <para>Each stored key makes all instances reload, so a key that does not satisfy a load could start an endless series.</para>
/// <para>After a failed load, ASP.NET Core keeps the earlier ring for two minutes and accepts its revoked keys. A load therefore
/// completes with the keys that are available, and <see cref="KeyRingRefresher"/> repeats it.</para>
/// <para>Dates come from the system clock, because ASP.NET Core ignores the application's <see cref="TimeProvider"/>.</para>
/// </remarks>
internal sealed class KeySupplier(IKeyManager keys, IOptions<KeyManagementOptions> options)
{
    // ASP.NET Core's default key is the one with the latest activation, which may be this far in the future.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly Channel<Failure> _failures =
        Channel.CreateBounded<Failure>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private volatile IReadOnlyCollection<IKey>? _lastRead;
    private volatile IKey? _lastCreated;

    /// <summary>Gets an item each time that a load does not receive what it asked for, and must be repeated.</summary>
    public ChannelReader<Failure> Failures => _failures.Reader;

    private static DateTimeOffset NextRetry => DateTimeOffset.UtcNow + RetryDelay;

    public IReadOnlyCollection<IKey> GetAllKeys()
    {
        try
        {
            var stored = keys.GetAllKeys();
            _lastRead = stored;
            return stored;
        }
        catch (DoozerUnavailableException exception) when (_lastRead is { } earlier)
        {
            _failures.Writer.TryWrite(new(exception.Message, NextRetry));
            return earlier;
        }
    }

    public IKey CreateNewKey(DateTimeOffset activation, DateTimeOffset expiration)
    {
        if (!options.Value.AutoGenerateKeys)
        {
            // The load uses this only if it has no valid key. The watch repeats it when another instance has stored one.
            return new MissingKey(new("no valid key is stored, and this instance may not create one.", NextRetry));
        }

        var stored = _lastRead ?? GetAllKeys();
        var preferred = stored.Where(key => key.ActivationDate <= activation + ClockSkew).MaxBy(key => key.ActivationDate);
        if (preferred is { IsRevoked: true })
        {
            activation = Later(activation, preferred.ActivationDate.AddTicks(1));
        }
        else if (FindOwnRecentKey(stored, activation) is { } own)
        {
            // This instance cannot decrypt the preferred key, whose creator probably could not decrypt a new one either.
            return own;
        }

        try
        {
            // The application may have replaced the repository.
            var (path, revokedBefore) = (options.Value.XmlRepository as KeyFiles)?.ReadLatestRevocation() ?? default;
            if (revokedBefore > DateTimeOffset.UtcNow)
            {
                var reason = $"{path} revokes all keys created before {revokedBefore:u}, which this machine's clock has not "
                    + "reached. If that date is wrong, call RevokeAllKeys with the current time, and then delete the file.";
                return Substitute(stored, new(reason, revokedBefore < NextRetry ? revokedBefore : NextRetry));
            }

            // The activation also becomes the creation date. It is the start of the load, so it can precede the revocation.
            var created = keys.CreateNewKey(Later(activation, revokedBefore), expiration);
            _lastCreated = created;
            _lastRead = [.. stored, created];
            return created;
        }
        catch (Exception exception)
        {
            // The application's XML encryptor may throw any exception.
            return Substitute(stored, new(exception.Message, NextRetry, exception));
        }
    }

    private static DateTimeOffset Later(DateTimeOffset first, DateTimeOffset second) => first > second ? first : second;

    private IKey? FindOwnRecentKey(IEnumerable<IKey> stored, DateTimeOffset activation) => stored.FirstOrDefault(key =>
        key.KeyId == _lastCreated?.KeyId && !key.IsRevoked && (activation - key.ActivationDate).Duration() <= ClockSkew);

    private IKey Substitute(IEnumerable<IKey> stored, Failure failure)
    {
        _failures.Writer.TryWrite(failure);
        return stored.Where(key => !key.IsRevoked).MaxBy(key => key.ActivationDate) ?? new MissingKey(failure);
    }

    public sealed record Failure(string Reason, DateTimeOffset RetryAt, Exception? Cause = null);

    /// <summary>The default key of a ring that cannot protect data.</summary>
    private sealed class MissingKey(Failure failure) : IKey
    {
        public Guid KeyId => Guid.Empty;

        public DateTimeOffset CreationDate => DateTimeOffset.MinValue;

        public DateTimeOffset ActivationDate => DateTimeOffset.MinValue;

        // The ring expires with its default key, so it is also reloaded in a program that has not started a host.
        public DateTimeOffset ExpirationDate => failure.RetryAt;

        public bool IsRevoked => false;

        public IAuthenticatedEncryptorDescriptor Descriptor => throw Error();

        public IAuthenticatedEncryptor CreateEncryptor() => throw Error();

        private CryptographicException Error() => new($"Cannot create a Data Protection key: {failure.Reason}", failure.Cause);
    }
}
