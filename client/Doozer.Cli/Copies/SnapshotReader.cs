using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>Copies the files that match a glob as they were at one moment, and checks every part of the copy. When its node fails, another one goes on.</summary>
internal sealed class SnapshotReader(Session session, string glob, long revision)
{
    /// <summary>What the copy says of itself; known with its first chunk.</summary>
    internal SnapshotHeader Header { get; private set; } = new();

    /// <summary>The chunks; one after the other they are a backup.</summary>
    internal async IAsyncEnumerable<ByteString> ReadChunksAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ulong checksum = 0;
        long at = revision;
        bool isLast = false;
        for (int number = 0; !isLast; number++)
        {
            Response response = await AskAsync(number, at, cancellationToken);
            at = response.Rev;
            if (ChunkFrame.Check(response.Value.Span, number, checksum, out checksum, out isLast) is { } problem)
            {
                throw new CommandException($"chunk {number} of the snapshot {problem}; run the command again, with another node if that does not help");
            }

            if (number == 0)
            {
                int start = ChunkFrame.HeadBytes;
                Header = SnapshotHeader.Parser.ParseFrom(CutRecord(response.Value.Span, ref start));
            }

            yield return response.Value;
        }
    }

    /// <summary>The files, each directory in byte order of its names.</summary>
    internal async IAsyncEnumerable<SnapshotFile> ReadFilesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        byte[] rest = [];
        bool isHeader = true;
        await foreach (ByteString chunk in ReadChunksAsync(cancellationToken))
        {
            rest = [.. rest, .. chunk.Span[ChunkFrame.HeadBytes..]];
            int start = 0;
            while (HasRecord(rest, start))
            {
                ReadOnlySpan<byte> record = CutRecord(rest, ref start);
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

    private async Task<Response> AskAsync(int number, long at, CancellationToken cancellationToken)
    {
        var request = new Request { Verb = DoozerVerb.Snapshot, Path = glob, Offset = number };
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
            throw new CommandException($"the connection broke, and no other node still has the state at revision {at}; run the command again");
        }
    }

    private static bool HasRecord(byte[] bytes, int start) =>
        bytes.Length - start >= sizeof(int) && bytes.Length - start - sizeof(int) >= BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(start));

    private static ReadOnlySpan<byte> CutRecord(ReadOnlySpan<byte> bytes, ref int start)
    {
        int length = BinaryPrimitives.ReadInt32LittleEndian(bytes[start..]);
        ReadOnlySpan<byte> record = bytes.Slice(start + sizeof(int), length);
        start += sizeof(int) + length;
        return record;
    }
}
