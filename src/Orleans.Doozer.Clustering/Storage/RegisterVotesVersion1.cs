using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Reads the binary register votes that nodes with journal format 3 stored: a version byte, little-endian fields, and an FNV-1a
/// checksum. The next vote is saved in the current encoding.
/// </summary>
internal sealed class RegisterVotesVersion1(BinaryReader reader)
{
    public const byte Version = 1;

    /// <summary>Decodes the votes, or returns null if their checksum does not match.</summary>
    public static RegisterVotes? Decode(ReadOnlySpan<byte> bytes)
    {
        var end = bytes.Length - sizeof(ulong);
        if (end <= 0 || BinaryPrimitives.ReadUInt64LittleEndian(bytes[end..]) != Checksum(bytes[..end]))
        {
            return null;
        }

        using var fields = new BinaryReader(new MemoryStream(bytes[1..end].ToArray()));
        return new RegisterVotesVersion1(fields).ReadVotes();
    }

    private static ulong Checksum(ReadOnlySpan<byte> bytes)
    {
        var hash = 14695981039346656037UL;
        foreach (var value in bytes)
        {
            hash = (hash ^ value) * 1099511628211UL;
        }

        return hash;
    }

    private RegisterVotes ReadVotes() => new(
        ReadNode(), ReadText(), ReadText(), ReadBallot(), ReadBallot(), reader.ReadBoolean() ? ReadState() : null,
        ReadList(ReadPeer), reader.ReadInt64());

    private RegisterState ReadState() => new(
        reader.ReadInt64(), reader.ReadInt32(), ReadText(),
        ReadList(ReadRow).ToImmutableSortedDictionary(row => row.Silo, row => row, StringComparer.Ordinal),
        reader.ReadInt64(), ReadList(ReadPeer), ReadList(reader.ReadInt64));

    private MembershipRow ReadRow() => new(
        ReadText(), ReadText(), reader.ReadInt32(), ReadOptionalText(), ReadOptionalText(), ReadOptionalText(),
        reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64(), reader.ReadInt64(), ReadSuspects());

    private ImmutableArray<SiloTime>? ReadSuspects()
    {
        var isPresent = reader.ReadBoolean();
        var suspects = ReadList(() => new SiloTime(ReadText(), reader.ReadInt64()));
        return isPresent ? suspects : null;
    }

    private RegisterPeer ReadPeer() => new(ReadNode(), ReadText());

    private Ballot ReadBallot() => new(reader.ReadInt64(), ReadNode());

    private NodeId ReadNode() => ReadText() is { Length: > 0 } text ? NodeId.Parse(text) : NodeId.None;

    private ImmutableArray<T> ReadList<T>(Func<T> read) => [.. Enumerable.Range(0, reader.ReadInt32()).Select(_ => read())];

    private string ReadText() => ReadOptionalText()
        ?? throw new InvalidDataException("The register's votes lack a required string.");

    private string? ReadOptionalText() =>
        reader.ReadInt32() is >= 0 and var length ? Encoding.UTF8.GetString(reader.ReadBytes(length)) : null;
}
