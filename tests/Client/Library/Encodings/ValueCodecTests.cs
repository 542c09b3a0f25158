using System.Buffers.Binary;
using System.Text;
using CsCheck;
using Jose;

namespace Orleans.Doozer.Client.Tests;

public sealed class ValueCodecTests
{
    private const string Path = "/config/db";
    private const string JwePrefix = "doozer:jwe:";

    // Another JOSE library computed this thumbprint of the key.
    private const string KeyId = "C78xEqPp1b_LswE8KyDQ_0WikUVN-jmDtHmYDwUNRpw";

    private static readonly string[] Starts = ["", "doozer:gzip:", JwePrefix];
    private static readonly byte[] Key = [.. Enumerable.Range(0, 64).Select(number => (byte)number)];
    private static readonly byte[] Json = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("""{"name":"tea"},""", 100)));

    private readonly ValueCodec _codec = ValueCodec.Create(EncryptionKeys.Parse(Base64Url.Encode(Key)));

    [Theory]
    [InlineData(300)]
    [InlineData(1_000)]
    [InlineData(100_000)]
    public void SeemsDense_AtAnySize_SeparatesRandomDataFromRecords(int length)
    {
        var random = new Random(length);
        var bytes = new byte[length];
        random.NextBytes(bytes);
        var records = Enumerable.Range(0, length / 50).Select(_ => $$"""{"id":"{{random.GetHexString(32)}}","count":{{random.Next(9)}}},""");

        Assert.True(Gzip.SeemsDense(bytes));
        Assert.True(Gzip.SeemsDense(Encoding.ASCII.GetBytes(Convert.ToBase64String(bytes))));
        Assert.True(Gzip.SeemsDense(Encoding.ASCII.GetBytes(Convert.ToHexString(bytes))));
        Assert.False(Gzip.SeemsDense(Encoding.ASCII.GetBytes(string.Concat(records))));
        Assert.False(Gzip.SeemsDense(new byte[length]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(49_000)]
    [InlineData(98_000)]
    public void SeemsDense_ImageAmongRecords_IsFalseWhereverItLies(int position)
    {
        var value = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("""{"id":12},""", 10_000)));
        new Random(position).NextBytes(value.AsSpan(position, 2_000));

        Assert.False(Gzip.SeemsDense(value));
    }

    [Fact]
    public void Cipher_VectorOfRfc7518AppendixB3_Matches()
    {
        var header = "The second principle of Auguste Kerckhoffs"u8;
        var plaintext = "A cipher system must not be required to be secret, and it must be able to fall into the hands of the "u8
            + "enemy without inconvenience"u8;
        var iv = Convert.FromHexString("1af38c2dc2b96ffdd86694092341bc04");

        var (ciphertext, tag) = new EncryptionKey(Key).Encrypt(header, iv, plaintext);

        Assert.StartsWith("4affaaadb78c31c5da4b1b590d10ffbd", Convert.ToHexStringLower(ciphertext), StringComparison.Ordinal);
        Assert.Equal("4dd3b4c088a7f45c216839645b2012bf2e6269a8c56a816dbc1b267761955bc5", Convert.ToHexStringLower(tag));
        Assert.Equal(plaintext.ToArray(), new EncryptionKey(Key).Decrypt(header, iv, ciphertext, tag));
    }

    [Fact]
    public void Encryption_WithAnIndependentLibrary_WorksInBothDirections()
    {
        var ours = Encoding.ASCII.GetString(_codec.Encrypt(Path, Json).Span)[JwePrefix.Length..];

        Assert.Equal(Json, JWT.DecodeBytes(ours, Key, JweAlgorithm.DIR, JweEncryption.A256CBC_HS512));
        Assert.Equal(KeyId, JWT.Headers(ours)["kid"]);
        Assert.Equal(Json, _codec.Decode(Path, EncryptElsewhere(Key, JweEncryption.A256CBC_HS512)).ToArray());
    }

    [Fact]
    public void Encryption_OnManyThreadsBetweenRejectedValues_KeepsEachPlaintext() => Parallel.For(0, 2_000, number =>
    {
        var plain = Json[..(number % Json.Length)];
        var value = _codec.Encrypt(Path, plain).ToArray();

        Assert.Equal(plain, _codec.Decode(Path, value).ToArray());
        value[^2] = value[^2] == 'A' ? (byte)'B' : (byte)'A';
        Assert.Contains("was altered", ErrorOf(value), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(32, JweEncryption.A256GCM, null)]
    [InlineData(32, JweEncryption.A128CBC_HS256, null)]
    [InlineData(64, JweEncryption.A256CBC_HS512, JweCompression.DEF)]
    public void Decode_OtherAlgorithmOrZip_IsRejected(int keyBytes, JweEncryption encryption, JweCompression? zip) =>
        Assert.Contains("not supported", ErrorOf(EncryptElsewhere(Key[..keyBytes], encryption, zip)), StringComparison.Ordinal);

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "")]
    public void Decode_CiphertextSavedByAnEditor_ReturnsTheExactBytes(string name, string end)
    {
        var encoding = Encoding.GetEncoding(name);
        var text = Encoding.ASCII.GetString(_codec.Encrypt(Path, Json).Span) + end;
        byte[] saved = [.. encoding.Preamble, .. encoding.GetBytes(text)];

        Assert.Equal(Json, _codec.Decode(Path, saved).ToArray());
    }

    [Fact]
    public void Decode_AnyEncodedValue_ReturnsItsBytes() =>
        Gen.Select(Gen.Int[0, Starts.Length - 1], Gen.Byte[0, 3].Array[0, 600], Gen.Bool, Gen.Bool).Seeded()
            .Sample(
                (start, rest, compress, encrypt) =>
                {
                    byte[] plain = [.. Encoding.ASCII.GetBytes(Starts[start]), .. rest];
                    Assert.Equal(plain, _codec.Decode(Path, _codec.Encode(Path, plain, compress, encrypt)).ToArray());
                },
                iter: 500, threads: 1);

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void Decode_ChangedTruncatedOrExtended_NeverYieldsOtherPlaintext(bool compress, bool encrypt)
    {
        var stored = _codec.Encode(Path, Json, compress, encrypt).ToArray();
        var position = Gen.Int[Gzip.Prefix.Length, stored.Length - 1];
        var bytes = Gen.OneOf(Gen.Byte, Gen.Char["AZaz09-_.= "].Select(character => (byte)character)).Array[0, 4];
        var damaged = Gen.OneOf(
            Gen.Select(position, bytes, (at, text) => (byte[])[.. stored[..at], .. text, .. stored[(at + 1)..]]),
            position.Select(at => stored[..at]),
            bytes.Select(text => (byte[])[.. stored, .. text]));

        damaged.Seeded().Sample(
            value =>
            {
                try
                {
                    Assert.Equal(Json, _codec.Decode(Path, value).ToArray());
                }
                catch (ValueCodecException exception)
                {
                    Assert.StartsWith(Path, exception.Message, StringComparison.Ordinal);
                }
            },
            iter: 3000, threads: 1);
    }

    [Theory]
    [InlineData(1 << 30)]
    [InlineData(1000)]
    public void Decode_ValueInflatesBeyondTheLimit_FailsWithoutInflatingIt(int declaredLength)
    {
        var value = Gzip.Compress(new byte[ValueCodec.MaxBytes + 1]);
        BinaryPrimitives.WriteInt32LittleEndian(value.AsSpan(^4), declaredLength);
        var allocated = GC.GetAllocatedBytesForCurrentThread();

        Assert.Matches($"^{Path} .* more than 16 MiB", ErrorOf(value));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 4 << 20);
    }

    [Fact]
    public void Encode_AtTheLimit_WritesOnlyWhatCanBeRead()
    {
        var plain = new byte[ValueCodec.MaxBytes + 1];

        Assert.Throws<ValueCodecException>(() => _codec.Encode(Path, plain, compress: true, encrypt: false));
        var stored = _codec.Encode(Path, plain.AsMemory(1), compress: true, encrypt: false);
        Assert.Equal(ValueCodec.MaxBytes, _codec.Decode(Path, stored).Length);
    }

    [Fact]
    public void Value_GzipOfAnotherSerializer_IsNeitherCompressedNorInflated()
    {
        var random = new byte[1000];
        new Random(1).NextBytes(random);
        var own = Gzip.Compress(random)[Gzip.Prefix.Length..];

        Assert.Equal(own, _codec.Encode(Path, own, compress: true, encrypt: false).ToArray());
        Assert.Equal(own, _codec.Decode(Path, own).ToArray());
    }

    [Fact]
    public void Encrypt_SameValueTwice_DoesNotRevealTheEquality() =>
        Assert.NotEqual(_codec.Encrypt(Path, Json).ToArray(), _codec.Encrypt(Path, Json).ToArray());

    [Fact]
    public void Decode_TagIsMissingOrTheIvsBoundaryHasMoved_IsRejected()
    {
        var parts = Encoding.ASCII.GetString(_codec.Encrypt(Path, Json).Span).Split('.');
        var joined = Base64Url.Encode([.. Base64Url.Decode(parts[2]), .. Base64Url.Decode(parts[3])]);

        Assert.Matches("is truncated", ErrorOf(Encoding.ASCII.GetBytes($"{parts[0]}..{parts[2]}.{parts[3]}.")));
        Assert.Matches("was altered", ErrorOf(Encoding.ASCII.GetBytes($"{parts[0]}...{joined}.{parts[4]}")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("doozer:gzip:")]
    [InlineData(JwePrefix)]
    public void Encode_PlaintextIsEmptyOrLooksEncoded_IsStillEncrypted(string plain)
    {
        var stored = _codec.Encode(Path, Encoding.ASCII.GetBytes(plain), compress: true, encrypt: true);

        Assert.Equal(KeyId, ValueCodec.FindKeyId(Path, stored.Span));
    }

    [Fact]
    public void Setting_DecryptedFromTheLastCopy_CountsAsASecret()
    {
        var decoder = new SettingDecoder(_codec, new());

        decoder.Decrypt("/config", new() { ["db"] = Encoding.ASCII.GetString(_codec.Encrypt(Path, Json).Span) });

        Assert.True(decoder.HasDecrypted);
    }

    private static byte[] EncryptElsewhere(byte[] key, JweEncryption encryption, JweCompression? zip = null)
    {
        var headers = new Dictionary<string, object> { ["kid"] = KeyId };
        return Encoding.ASCII.GetBytes(JwePrefix + JWT.EncodeBytes(Json, key, JweAlgorithm.DIR, encryption, zip, headers));
    }

    private string ErrorOf(byte[] value) => Assert.Throws<ValueCodecException>(() => _codec.Decode(Path, value)).Message;
}
