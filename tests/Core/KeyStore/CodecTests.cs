using CsCheck;
using Google.Protobuf;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class CodecTests
{
    private static readonly Gen<string> AnyPath = Gen.String.Where(path => !path.Any(char.IsSurrogate));

    private static readonly Gen<DoozerCompare> AnyCompare = Gen.Select(
        AnyPath, Gen.Enum<CompareKind>(), Gen.Long, Gen.Byte.Array[0, 50], Gen.Long,
        (path, kind, revision, value, lease) => new DoozerCompare(path, kind, new(revision), value, new(lease)));

    private static readonly Gen<DoozerWrite> AnyWrite = Gen.Select(
        Gen.Enum<WriteKind>(), AnyPath, Gen.Byte.Array[0, 50], Gen.Long, (kind, path, value, lease) => new DoozerWrite(kind, path, value, new(lease)));

    private static readonly Gen<Command> AnyCommand = Gen.Select(
        Gen.Nullable(Gen.Select(Gen.Guid, Gen.Long, Gen.Long, (client, sequence, since) => new RequestId(client, sequence, since))),
        AnyCompare.Array[0, 3],
        AnyWrite.Array[0, 3],
        AnyWrite.Array[0, 2],
        (request, compares, then, otherwise) => new Command(request, new(compares, then, otherwise)));

    [Fact]
    public void Command_Decoded_EqualsTheEncoded() => AnyCommand.Where(HasPaths).Seeded().Sample(command =>
    {
        var decoded = CommandCodec.Decode(CommandCodec.Encode(command));

        Assert.Equal(Show(command), Show(decoded));
    });

    [Fact]
    public void Command_OfVersionTwo_KeepsItsBytes()
    {
        // Existing journals must stay readable. If this fails, add a format version instead of changing the expected bytes.
        var command = new Command(
            new(new("00112233-4455-6677-8899-aabbccddeeff"), 5, 300),
            new([new("/a", CompareKind.At, new(3))], [new(WriteKind.Set, "/a", new byte[] { 1, 2 }, new(1))], []));

        Assert.Equal(
            "0802" + "121709332211005544776611" + "8899AABBCCDDEEFF" + "180520AC02" + "1A0410011806" + "2213" + "0801" + "12022F61" + "1A020102"
            + "210100000000000000",
            Convert.ToHexString(CommandCodec.Encode(command)));
    }

    [Fact]
    public void Command_OfRandomBytes_IsRefusedOrWellFormed() => Gen.Byte.Array[0, 40].Seeded().Sample(bytes =>
    {
        try
        {
            var command = CommandCodec.Decode(bytes);
            Assert.All(command.Transaction.Then, write => Assert.True(Enum.IsDefined(write.Kind)));
        }
        catch (InvariantViolationException)
        {
        }
    });

    [Fact]
    public void Command_Truncated_IsRefusedOrShorter()
    {
        var bytes = CommandCodec.Encode(Commands.Set("/path", "value", 3, Commands.Request(1, 2)));
        for (var length = 0; length < bytes.Length; length++)
        {
            try
            {
                // Truncation between two fields is undetectable here; the checksums of the journal and of messages detect it.
                Assert.NotEqual(bytes, CommandCodec.Encode(CommandCodec.Decode(bytes.AsMemory(0, length))));
            }
            catch (InvariantViolationException)
            {
            }
        }
    }

    [Theory]
    [InlineData("", "version 0")]
    [InlineData("0863", "version 99")]
    [InlineData("08011803", "cannot read")]
    [InlineData("08013801", "cannot read")]
    [InlineData("0801FFFF", "cannot be decoded")]
    [InlineData("080222020809", "cannot read")]
    [InlineData("08021A021009", "cannot read")]
    [InlineData("08023801", "cannot read")]
    [InlineData("0802FFFF", "cannot be decoded")]
    public void Command_UnreadableByThisVersion_ReportsIt(string hex, string reason)
    {
        var problem = Assert.Throws<InvariantViolationException>(() => CommandCodec.Decode(Convert.FromHexString(hex)));
        Assert.Contains(reason, problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Command_WithAnUnknownField_IsRejected()
    {
        var bytes = CommandCodec.Encode(Commands.Set("/a"));
        using var stream = new MemoryStream();
        stream.Write(bytes);
        using (var output = new CodedOutputStream(stream, leaveOpen: true))
        {
            output.WriteTag(7, WireFormat.WireType.Varint);
            output.WriteInt64(1);
        }

        Assert.Throws<InvariantViolationException>(() => CommandCodec.Decode(stream.ToArray()));
    }

    [Fact]
    public void Batch_Decoded_EqualsTheEncoded() => Gen.Byte.Array[0, 20].List[0, 10].Seeded().Sample(commands =>
    {
        var decoded = BatchCodec.Decode(BatchCodec.Encode(commands));
        Assert.Equal(commands, decoded.Select(command => command.ToArray()));
    });

    [Fact]
    public void Batch_WithoutCommands_IsEmpty()
    {
        Assert.Empty(BatchCodec.Encode([]));
        Assert.Empty(BatchCodec.Empty);
        Assert.Empty(BatchCodec.Decode(BatchCodec.Empty));
    }

    [Theory]
    [InlineData("00")]
    [InlineData("010000")]
    [InlineData("01000000")]
    [InlineData("0100000000" + "0200000000")]
    [InlineData("FFFFFFFF00")]
    [InlineData("FFFFFF7F00")]
    public void Batch_WithALengthThatDoesNotFit_IsRefused(string hex) =>
        Assert.Throws<InvariantViolationException>(() => BatchCodec.Decode(Convert.FromHexString(hex)));

    // A condition without a path refers to the first file that is written.
    private static bool HasPaths(Command command) => command.Transaction.If.All(compare => compare.Path.Length > 0);

    private static string Show(Command command) =>
        $"{command.Request} {string.Join(' ', command.Transaction.If.Select(c => $"{c.Path}|{c.Kind}|{c.Revision}|{Convert.ToHexString(c.Value.Span)}|{c.Lease}"))}"
        + $" then {string.Join(' ', command.Transaction.Then.Select(Show))} else {string.Join(' ', command.Transaction.Else.Select(Show))}";

    private static string Show(DoozerWrite write) => $"{write.Kind}|{write.Path}|{Convert.ToHexString(write.Value.Span)}|{write.Lease}";
}
