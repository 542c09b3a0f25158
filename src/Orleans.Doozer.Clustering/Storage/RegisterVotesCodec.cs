using System.ComponentModel;
using System.Security.Cryptography;
using System.Text.Json;

namespace Orleans.Doozer.Clustering;

/// <summary>Encodes votes for storage: a version byte, the votes as JSON, and a checksum over both.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RegisterVotesCodec
{
    internal const string ReplaceAdvice =
        "If a majority of the other nodes runs, give the node an empty data directory: it joins as a new node.";

    private const byte Version = 2;

    /// <summary>Encodes <paramref name="votes"/> in the current version.</summary>
    public static byte[] Encode(RegisterVotes votes)
    {
        byte[] body = [Version, .. JsonSerializer.SerializeToUtf8Bytes(votes, RegisterJson.Default.RegisterVotes)];
        return [.. body, .. SHA256.HashData(body)];
    }

    /// <summary>Decodes the votes in <paramref name="bytes"/>.</summary>
    /// <exception cref="InvalidDataException">The data is corrupt or has an unsupported version. The node must stop.</exception>
    public static RegisterVotes Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes is [RegisterVotesVersion1.Version, ..])
        {
            return RegisterVotesVersion1.Decode(bytes) ?? throw Damaged();
        }

        if (bytes is [not Version, ..])
        {
            throw new InvalidDataException(
                $"The register's votes are of version {bytes[0]}, and this program reads version {Version}. "
                + ReplaceAdvice);
        }

        var end = bytes.Length - SHA256.HashSizeInBytes;
        if (end <= 0 || !bytes[end..].SequenceEqual(SHA256.HashData(bytes[..end])))
        {
            throw Damaged();
        }

        return JsonText.Read(bytes[1..end], RegisterJson.Default.RegisterVotes);
    }

    private static InvalidDataException Damaged() =>
        new($"The register's votes are damaged: their checksum is wrong. {ReplaceAdvice}");
}
