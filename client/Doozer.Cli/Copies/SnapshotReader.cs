using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>
/// Reads a consistent snapshot of the files that match a glob, and verifies each chunk. If the node fails, it resumes on another.
/// </summary>
internal sealed class SnapshotReader(Session session, string glob, long revision)
{
    /// <summary>The snapshot's header, which is available after the first chunk.</summary>
    internal SnapshotHeader Header { get; private set; } = new();

    /// <summary>Whether a snapshot of all files includes the versions. <see cref="ReadFilesAsync"/> cannot read those.</summary>
    internal bool WithVersions { get; init; }

    /// <summary>Whether the node refuses a revision at which the files have only a part of a transaction.</summary>
    internal bool IsCopy { get; init; }

    /// <summary>Streams the chunks. Their concatenation is a backup file.</summary>
    internal IAsyncEnumerable<ByteString> ReadChunksAsync(CancellationToken cancellationToken) =>
        ReadAhead.DuringPausesAsync(FetchChunksAsync(CancellationToken.None), session.Time, cancellationToken);

    /// <summary>Streams the files. The entries of each directory are in byte order of their names.</summary>
    internal async IAsyncEnumerable<SnapshotFile> ReadFilesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        byte[] rest = [];
        bool isHeader = true;
        await foreach (ByteString chunk in ReadChunksAsync(cancellationToken))
        {
            rest = [.. rest, .. chunk.Span[ChunkFrame.HeaderBytes..]];
            int start = 0;
            while (HasRecord(rest, start))
            {
                ReadOnlySpan<byte> record = ReadRecord(rest, ref start);
                SnapshotFile? file = isHeader ? null : SnapshotFile.Parser.ParseFrom(record);
                isHeader = false;
                if (file is not null)
                {
                    yield return file;
                }
            }

            rest = rest[start..];
        }
    }

    private async IAsyncEnumerable<ByteString> FetchChunksAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ulong checksum = 0;
        long at = revision;
        bool isLast = false;
        for (int number = 0; !isLast; number++)
        {
            Response response = await FetchChunkAsync(number, at, cancellationToken);
            at = response.Rev;
            if (ChunkFrame.Check(response.Value.Span, number, checksum, out checksum, out isLast) is { } problem)
            {
                throw new CommandException(
                    $"chunk {number} of the snapshot {problem}; run the command again, with another node if that does not help");
            }

            if (number == 0)
            {
                int start = ChunkFrame.HeaderBytes;
                Header = SnapshotHeader.Parser.ParseFrom(ReadRecord(response.Value.Span, ref start));
            }

            yield return response.Value;
        }
    }

    private async Task<Response> FetchChunkAsync(int number, long at, CancellationToken cancellationToken)
    {
        var request = new Request { Verb = DoozerVerb.Snapshot, Path = glob, Offset = number };
        if (WithVersions)
        {
            request.Versions = true;
        }

        if (IsCopy)
        {
            request.WholeTransactions = true;
        }

        if (at != DoozerRevision.Current)
        {
            request.Rev = at;
        }

        try
        {
            return await session.ReadAsync(request, cancellationToken);
        }
        catch (ServerErrorException exception) when (number > 0 && exception.Code == ServerError.TooLate)
        {
            throw new CommandException(
                $"no node still has the state at revision {at}, because the connection broke, or the command was suspended for "
                + "ten minutes; run it again");
        }
    }

    private static bool HasRecord(byte[] bytes, int start) =>
        bytes.Length - start >= sizeof(int)
        && bytes.Length - start - sizeof(int) >= BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(start));

    private static ReadOnlySpan<byte> ReadRecord(ReadOnlySpan<byte> bytes, ref int start)
    {
        int length = BinaryPrimitives.ReadInt32LittleEndian(bytes[start..]);
        ReadOnlySpan<byte> record = bytes.Slice(start + sizeof(int), length);
        start += sizeof(int) + length;
        return record;
    }
}
