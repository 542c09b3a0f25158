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

    private readonly byte[] _key;

    // Setting up the primitives would add a quarter to the time of encrypting a state, so one idle set is kept.
    private Primitives? _idle;

    public EncryptionKey(byte[] key)
    {
        _key = key;
        var jwk = $$"""{"k":"{{Base64Url.EncodeToString(key)}}","kty":"oct"}""";
        Id = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(jwk)));
    }

    /// <summary>Gets the key's thumbprint (RFC 7638), which is not secret.</summary>
    public string Id { get; }

    public (byte[] Ciphertext, byte[] Tag) Encrypt(ReadOnlySpan<byte> header, ReadOnlySpan<byte> iv, ReadOnlySpan<byte> plaintext)
    {
        var primitives = Rent();
        var ciphertext = primitives.Aes.EncryptCbc(plaintext, iv);
        var tag = primitives.ComputeTag(header, iv, ciphertext);
        Return(primitives);
        return (ciphertext, tag);
    }

    /// <summary>Verifies the tag, and only then decrypts.</summary>
    /// <exception cref="CryptographicException">One of the arguments was altered.</exception>
    public byte[] Decrypt(ReadOnlySpan<byte> header, ReadOnlySpan<byte> iv, ReadOnlySpan<byte> ciphertext, ReadOnlySpan<byte> tag)
    {
        var primitives = Rent();

        // The tag does not cover the boundary between the IV and the ciphertext.
        if (iv.Length != IvBytes || !CryptographicOperations.FixedTimeEquals(tag, primitives.ComputeTag(header, iv, ciphertext)))
        {
            throw new AuthenticationTagMismatchException();
        }

        var plaintext = primitives.Aes.DecryptCbc(ciphertext, iv);
        Return(primitives);
        return plaintext;
    }

    private Primitives Rent() => Interlocked.Exchange(ref _idle, null) ?? new(_key);

    // A failed call leaves its set to the garbage collector, because the HMAC may hold part of a message.
    private void Return(Primitives primitives) => Interlocked.Exchange(ref _idle, primitives)?.Dispose();

    /// <summary>The cipher and the HMAC of a key, for one thread at a time.</summary>
    private sealed class Primitives : IDisposable
    {
        private readonly IncrementalHash _hmac;

        public Primitives(ReadOnlySpan<byte> key)
        {
            _hmac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA512, key[..HalfBytes]);
            Aes.SetKey(key[HalfBytes..]);
        }

        public Aes Aes { get; } = Aes.Create();

        public byte[] ComputeTag(ReadOnlySpan<byte> header, ReadOnlySpan<byte> iv, ReadOnlySpan<byte> ciphertext)
        {
            Span<byte> headerBits = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(headerBits, header.Length * 8L);
            _hmac.AppendData(header);
            _hmac.AppendData(iv);
            _hmac.AppendData(ciphertext);
            _hmac.AppendData(headerBits);
            return _hmac.GetHashAndReset()[..HalfBytes];
        }

        public void Dispose()
        {
            _hmac.Dispose();
            Aes.Dispose();
        }
    }
}
