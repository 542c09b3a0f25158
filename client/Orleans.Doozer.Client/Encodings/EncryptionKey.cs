using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Orleans.Doozer;

/// <summary>One key for <c>A256CBC-HS512</c>, the authenticated encryption of RFC 7518, section 5.2.5.</summary>
internal sealed class EncryptionKey
{
    public const int KeyBytes = 64;
    public const int IvBytes = 16;
    private const int HalfBytes = KeyBytes / 2;

    private readonly byte[] _macKey;
    private readonly byte[] _aesKey;

    public EncryptionKey(byte[] key)
    {
        _macKey = key[..HalfBytes];
        _aesKey = key[HalfBytes..];
        var jwk = $$"""{"k":"{{Base64Url.EncodeToString(key)}}","kty":"oct"}""";
        Id = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(jwk)));
    }

    /// <summary>Gets the key's thumbprint (RFC 7638), which is not secret.</summary>
    public string Id { get; }

    public (byte[] Ciphertext, byte[] Tag) Encrypt(ReadOnlySpan<byte> header, ReadOnlySpan<byte> iv, ReadOnlySpan<byte> plaintext)
    {
        using var aes = Aes.Create();
        aes.SetKey(_aesKey);
        var ciphertext = aes.EncryptCbc(plaintext, iv);
        return (ciphertext, ComputeTag(header, iv, ciphertext));
    }

    /// <summary>Verifies the tag, and only then decrypts.</summary>
    /// <exception cref="CryptographicException">One of the arguments was altered.</exception>
    public byte[] Decrypt(ReadOnlySpan<byte> header, ReadOnlySpan<byte> iv, ReadOnlySpan<byte> ciphertext, ReadOnlySpan<byte> tag)
    {
        // The tag does not cover the boundary between the IV and the ciphertext.
        if (iv.Length != IvBytes || !CryptographicOperations.FixedTimeEquals(tag, ComputeTag(header, iv, ciphertext)))
        {
            throw new AuthenticationTagMismatchException();
        }

        using var aes = Aes.Create();
        aes.SetKey(_aesKey);
        return aes.DecryptCbc(ciphertext, iv);
    }

    private byte[] ComputeTag(ReadOnlySpan<byte> header, ReadOnlySpan<byte> iv, ReadOnlySpan<byte> ciphertext)
    {
        Span<byte> headerBits = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(headerBits, header.Length * 8L);
        using var hmac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA512, _macKey);
        hmac.AppendData(header);
        hmac.AppendData(iv);
        hmac.AppendData(ciphertext);
        hmac.AppendData(headerBits);
        return hmac.GetHashAndReset()[..HalfBytes];
    }
}
