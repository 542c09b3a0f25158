using System.ComponentModel;
using System.Security.Cryptography;
using System.Text;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>The permissions that a secret grants.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SecretRights(bool CanRead, bool CanWrite);

/// <summary>The two secrets of a node, stored as hashes. An unset secret equals the empty string.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreSecrets(string? readWriteSecret, string? readOnlySecret)
{
    private readonly byte[] _readWrite = Hash(readWriteSecret);
    private readonly byte[] _readOnly = Hash(readOnlySecret);

    /// <summary>Gets whether a read-write secret is set.</summary>
    public bool HasReadWrite { get; } = !string.IsNullOrEmpty(readWriteSecret);

    /// <summary>Gets whether a read-only secret is set.</summary>
    public bool HasReadOnly { get; } = !string.IsNullOrEmpty(readOnlySecret);

    /// <summary>
    /// Returns the permissions of a secret. It always compares both fixed-length hashes, so the timing reveals neither a partial
    /// match nor the secret's length.
    /// </summary>
    public SecretRights Match(ReadOnlySpan<byte> secret)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(secret, hash);
        var isReadWrite = CryptographicOperations.FixedTimeEquals(hash, _readWrite);
        var isReadOnly = CryptographicOperations.FixedTimeEquals(hash, _readOnly);
        return new(isReadWrite | isReadOnly, isReadWrite);
    }

    private static byte[] Hash(string? secret) => SHA256.HashData(Encoding.UTF8.GetBytes(secret ?? ""));
}
