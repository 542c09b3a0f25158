using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Orleans.Doozer;

/// <summary>An encrypted value, which consists of a prefix and a compact JWE (RFC 7516) with direct encryption.</summary>
internal sealed class Jwe
{
    private const string KeyManagement = "dir";
    private const string ContentEncryption = "A256CBC-HS512";
    private const int KeyIdLength = 43;
    private const string Remedy = "roll the file back, or replace it with 'doozer put --encrypt'";

    private static readonly byte[] PlainPrefix = Encoding.ASCII.GetBytes(EncryptedValue.Prefix);

    private readonly byte[] _header;
    private readonly byte[] _iv;
    private readonly byte[] _ciphertext;
    private readonly byte[] _tag;

    /// <summary>Parses a value for which <see cref="EncryptedValue.HasPrefix"/> is true.</summary>
    /// <exception cref="FormatException">The value is malformed, or uses another algorithm.</exception>
    public Jwe(ReadOnlySpan<byte> value)
    {
        using var reader = new StreamReader(new MemoryStream(value.ToArray()));
        if (reader.ReadToEnd().TrimEnd('\r', '\n').Split('.', 6) is not [var first, "", var iv, var ciphertext, var tag])
        {
            throw Malformed();
        }

        var header = first[EncryptedValue.Prefix.Length..];
        KeyId = ReadKeyId(DecodePart(header));
        _header = Encoding.ASCII.GetBytes(header);
        _iv = DecodePart(iv);
        _ciphertext = DecodePart(ciphertext);
        _tag = DecodePart(tag);
        if (_tag.Length != EncryptionKey.KeyBytes / 2)
        {
            throw Malformed();
        }
    }

    /// <summary>Gets the ID of the key that the value names. It is safe to print.</summary>
    public string KeyId { get; }

    public static byte[] Encrypt(ReadOnlySpan<byte> plaintext, EncryptionKey key)
    {
        var json = $$"""{"alg":"{{KeyManagement}}","enc":"{{ContentEncryption}}","kid":"{{key.Id}}"}""";
        var header = Base64Url.EncodeToUtf8(Encoding.ASCII.GetBytes(json));
        var iv = RandomNumberGenerator.GetBytes(EncryptionKey.IvBytes);
        var (ciphertext, tag) = key.Encrypt(header, iv, plaintext);
        byte[][] parts = [[], iv, ciphertext, tag];
        var position = PlainPrefix.Length + header.Length;
        var value = new byte[position + parts.Sum(static part => 1 + Base64Url.GetEncodedLength(part.Length))];
        PlainPrefix.CopyTo(value, 0);
        header.CopyTo(value, PlainPrefix.Length);
        foreach (var part in parts)
        {
            value[position++] = (byte)'.';
            position += Base64Url.EncodeToUtf8(part, value.AsSpan(position));
        }

        return value;
    }

    /// <exception cref="FormatException">The value was altered.</exception>
    public byte[] Decrypt(EncryptionKey key)
    {
        try
        {
            return key.Decrypt(_header, _iv, _ciphertext, _tag);
        }
        catch (CryptographicException)
        {
            throw new FormatException($"it was altered after its encryption with key {KeyId}; {Remedy}");
        }
    }

    private static byte[] DecodePart(string part)
    {
        try
        {
            return Base64Url.DecodeFromChars(part);
        }
        catch (FormatException)
        {
            throw Malformed();
        }
    }

    private static string ReadKeyId(byte[] json)
    {
        var header = ReadHeader(json);
        var hasAlgorithms =
            header.GetValueOrDefault("alg") == KeyManagement && header.GetValueOrDefault("enc") == ContentEncryption;
        var hasExtension = header.ContainsKey("zip") || header.ContainsKey("crit");
        if (hasAlgorithms && !hasExtension && header.GetValueOrDefault("kid") is { } id && IsThumbprint(id))
        {
            return id;
        }

        throw new FormatException(
            $"its JWE header is not supported; encrypt it with alg {KeyManagement}, enc {ContentEncryption} and the key's "
            + "SHA-256 thumbprint as kid, and without zip or crit");
    }

    private static bool IsThumbprint(string id) =>
        id.Length == KeyIdLength && id.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_');

    private static Dictionary<string, string> ReadHeader(byte[] json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            var header = new Dictionary<string, string>();
            foreach (var member in document.RootElement.EnumerateObject())
            {
                header.Add(member.Name, member.Value.ToString());
            }

            return header;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or ArgumentException)
        {
            throw Malformed();
        }
    }

    private static FormatException Malformed() => new($"its encrypted data is truncated or is no compact JWE; {Remedy}");
}
