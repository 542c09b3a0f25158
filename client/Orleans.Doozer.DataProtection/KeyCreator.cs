using System.Security.Cryptography;
using System.Threading.Channels;
using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption;
using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption.ConfigurationModel;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>Supplies the key that a load of the key ring asks for, and stores a new one only if that helps.</summary>
/// <remarks>Each stored key makes all instances reload, so a key that does not satisfy a load could start an endless series.
/// Dates come from the system clock, because ASP.NET Core does not use the application's <see cref="TimeProvider"/>.</remarks>
internal sealed class KeyCreator(IKeyManager keys, IOptions<KeyManagementOptions> options)
{
    // ASP.NET Core's default key is the one with the latest activation, which may be this far in the future.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly Channel<Failure> _failures =
        Channel.CreateBounded<Failure>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private volatile IKey? _last;

    /// <summary>Gets an item each time that a load does not receive the key it asked for, and must be repeated.</summary>
    public ChannelReader<Failure> Failures => _failures.Reader;

    public IKey Supply(DateTimeOffset activation, DateTimeOffset expiration)
    {
        var stored = keys.GetAllKeys();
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

        // The application may have replaced the repository.
        var (path, revokedBefore) = (options.Value.XmlRepository as KeyFiles)?.ReadLatestRevocation() ?? default;
        var ahead = revokedBefore - DateTimeOffset.UtcNow;
        if (ahead > TimeSpan.Zero)
        {
            var reason = $"{path} revokes all keys created before {revokedBefore:u}, which this machine's clock has not reached. "
                + "If that date is wrong, call RevokeAllKeys with the current time, and then delete the file.";
            return Substitute(stored, new(reason, ahead < RetryDelay ? ahead : RetryDelay));
        }

        try
        {
            // The activation also becomes the creation date. It is the start of the load, so it can precede the revocation.
            var created = keys.CreateNewKey(Later(activation, revokedBefore), expiration);
            _last = created;
            return created;
        }
        catch (DoozerException exception)
        {
            return Substitute(stored, new(exception.Message, RetryDelay, exception));
        }
    }

    private static DateTimeOffset Later(DateTimeOffset first, DateTimeOffset second) => first > second ? first : second;

    private IKey? FindOwnRecentKey(IEnumerable<IKey> stored, DateTimeOffset activation) => stored.FirstOrDefault(key =>
        key.KeyId == _last?.KeyId && !key.IsRevoked && (activation - key.ActivationDate).Duration() <= ClockSkew);

    // The load must complete, because after a failed load ASP.NET Core keeps the earlier ring and accepts its revoked keys.
    private IKey Substitute(IEnumerable<IKey> stored, Failure failure)
    {
        _failures.Writer.TryWrite(failure);
        return stored.Where(key => !key.IsRevoked).MaxBy(key => key.ActivationDate) ?? new MissingKey(failure);
    }

    public sealed record Failure(string Reason, TimeSpan RetryAfter, Exception? Cause = null);

    /// <summary>The default key of a ring that cannot protect data.</summary>
    private sealed class MissingKey(Failure failure) : IKey
    {
        public Guid KeyId => Guid.Empty;

        public DateTimeOffset CreationDate => DateTimeOffset.MinValue;

        public DateTimeOffset ActivationDate => DateTimeOffset.MinValue;

        // The ring expires with its default key, so it is also reloaded in a program that has not started a host.
        public DateTimeOffset ExpirationDate { get; } = DateTimeOffset.UtcNow + failure.RetryAfter;

        public bool IsRevoked => false;

        public IAuthenticatedEncryptorDescriptor Descriptor => throw Error();

        public IAuthenticatedEncryptor CreateEncryptor() => throw Error();

        private CryptographicException Error() => new($"Cannot create a Data Protection key: {failure.Reason}", failure.Cause);
    }
}
