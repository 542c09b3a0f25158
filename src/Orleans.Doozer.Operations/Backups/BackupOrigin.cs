using System.Buffers.Binary;
using Google.Protobuf;

namespace Orleans.Doozer.Operations.Backups;

/// <summary>
/// Records in a store's backup which cluster it came from. The cluster's ID is no part of the replicated state, so the program
/// that saves the snapshot appends it to the header, as a field that a restore ignores.
/// </summary>
internal static class BackupOrigin
{
    // A backup has no separators, so every chunk but the last must have this length.
    private const int ChunkBytes = 128 * 1024;
    private const int ContentBytes = ChunkBytes - ChunkFrame.HeaderBytes;

    // This field of SnapshotHeader is reserved in snapshots.proto.
    private static readonly uint ClusterTag = WireFormat.MakeTag(100, WireFormat.WireType.LengthDelimited);

    /// <summary>Adds a cluster's ID to the verified chunks of a snapshot.</summary>
    /// <param name="chunks">The chunks.</param>
    /// <param name="getCluster">Returns the ID once the first chunk has arrived. An empty ID is not recorded.</param>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> RecordAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> chunks, Func<Task<string>> getCluster)
    {
        byte[]? pending = null;
        int number = 0;
        ulong checksum = 0;
        await foreach (ReadOnlyMemory<byte> chunk in chunks.ConfigureAwait(false))
        {
            ReadOnlyMemory<byte> content = chunk[ChunkFrame.HeaderBytes..];
            if (pending is null)
            {
                pending = AppendToHeader(content, await getCluster().ConfigureAwait(false));
            }
            else
            {
                pending = [.. pending, .. content.Span];
            }

            // A full chunk is sealed only when more content follows, so that the last one can be marked.
            while (pending.Length > ContentBytes)
            {
                yield return Seal(pending.AsSpan(0, ContentBytes), isLast: false);
                pending = pending[ContentBytes..];
            }
        }

        yield return Seal(pending, isLast: true);

        byte[] Seal(ReadOnlySpan<byte> content, bool isLast)
        {
            byte[] chunk = new byte[ChunkFrame.HeaderBytes + content.Length];
            content.CopyTo(chunk.AsSpan(ChunkFrame.HeaderBytes));
            checksum = ChunkFrame.Seal(chunk, number++, isLast, checksum);
            return chunk;
        }
    }

    /// <summary>Returns the cluster's ID in a store's backup, or null if it records none.</summary>
    /// <exception cref="InvalidDataException">The stream does not begin like a backup.</exception>
    public static string? Read(Stream backup)
    {
        byte[] chunk = new byte[ChunkBytes];
        int length = backup.ReadAtLeast(chunk, chunk.Length, throwOnEndOfStream: false);
        if (ChunkFrame.Check(chunk.AsSpan(0, length), 0, 0, out _, out _) is { } problem)
        {
            throw new InvalidDataException($"its first chunk {problem}");
        }

        try
        {
            using var header = new CodedInputStream(HeaderOf(chunk.AsSpan(ChunkFrame.HeaderBytes..length)).ToArray());
            for (uint tag = header.ReadTag(); tag != 0; tag = header.ReadTag())
            {
                if (tag == ClusterTag)
                {
                    return header.ReadString();
                }

                header.SkipLastField();
            }

            return null;
        }
        catch (InvalidProtocolBufferException exception)
        {
            throw new InvalidDataException("its header is malformed", exception);
        }
    }

    private static byte[] AppendToHeader(ReadOnlyMemory<byte> content, string cluster)
    {
        ReadOnlySpan<byte> header = HeaderOf(content.Span);
        using var field = new MemoryStream();
        if (cluster.Length > 0)
        {
            using var writer = new CodedOutputStream(field, leaveOpen: true);
            writer.WriteTag(ClusterTag);
            writer.WriteString(cluster);
        }

        int end = sizeof(int) + header.Length;
        byte[] extended = [.. content.Span[..end], .. field.ToArray(), .. content.Span[end..]];
        BinaryPrimitives.WriteInt32LittleEndian(extended, header.Length + (int)field.Length);
        return extended;
    }

    /// <summary>Returns the first record, which follows its length. The header of a backup always fits into one chunk.</summary>
    private static ReadOnlySpan<byte> HeaderOf(ReadOnlySpan<byte> content)
    {
        if (!BinaryPrimitives.TryReadUInt32LittleEndian(content, out uint length) || length > content.Length - sizeof(int))
        {
            throw new InvalidDataException("the backup's header is truncated");
        }

        return content.Slice(sizeof(int), (int)length);
    }
}
