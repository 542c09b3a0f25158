using System.Buffers;
using System.Security.Cryptography;
using System.Text;

namespace Orleans.Doozer.Streaming;

/// <summary>The place of a delivered event.</summary>
/// <param name="Batch">The path of its batch.</param>
/// <param name="Revision">The revision of that file when the event was read from it.</param>
/// <param name="Index">Its position in the batch.</param>
internal readonly record struct QueuedEvent(string Batch, Revision Revision, int Index);

/// <summary>The parts of a state's transaction that mark one event as applied.</summary>
/// <param name="Event">The event.</param>
/// <param name="Conditions">That its batch and its marks are as they were read.</param>
/// <param name="Write">The new marks.</param>
internal sealed record MarkChange(QueuedEvent Event, DoozerCompare[] Conditions, DoozerWrite Write);

/// <summary>
/// Decides whether a state has applied an event. It performs no I/O. The file <c>ROOT/applied/QUEUE/NAME/STATE</c> has one bit,
/// in hexadecimal text, for each event of the batch <c>ROOT/QUEUE/NAME</c>.
/// </summary>
/// <remarks>
/// The invariant: while a batch is queued or failed, a bit is set if and only if the state has applied that event. A bit is set
/// only in the transaction that writes the state, which requires the queued file to be the one that the event was read from. The
/// marks are deleted only in a transaction that requires the batch to be missing from both places. No order of deliveries is
/// assumed, so none can skip an event, and a state has marks only for the backlog. A backup has the state, the marks and the
/// batch of one moment, and neither a retry, a restore nor <c>doozer encrypt</c> changes a name.
/// </remarks>
internal static class AppliedMarks
{
    private const int HashBytes = 16;

    /// <summary>Returns the path of a state's marks for a queued batch. Each name of a handler has its own.</summary>
    public static string PathOf(StreamFiles files, string batch, string statePath, string? name = null)
    {
        // No path contains a line break.
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(name is null ? statePath : $"{statePath}\n{name}"));
        return $"{files.MarksOf(batch)}/{Convert.ToHexStringLower(hash, 0, HashBytes)}";
    }

    /// <summary>Returns the change that marks an event, or null if the state has already applied it.</summary>
    /// <param name="item">The event.</param>
    /// <param name="queued">The current revision of its batch's file.</param>
    /// <param name="path">The path of the state's marks.</param>
    /// <param name="marks">The file at that path.</param>
    /// <param name="codec">The provider's codec, because <c>doozer encrypt</c> also rewrites marks.</param>
    /// <exception cref="InvalidOperationException">The answer is unknown.</exception>
    public static MarkChange? Decide(QueuedEvent item, Revision queued, string path, DoozerEntry? marks, ValueCodec codec)
    {
        RequireQueued(item, queued);
        byte[] bits = [];
        if (marks is not null && BelongsTo(marks, item.Batch, item.Revision))
        {
            bits = Parse(marks, codec);
        }

        var offset = item.Index / 8;
        var bit = (byte)(1 << (item.Index % 8));
        Array.Resize(ref bits, Math.Max(bits.Length, offset + 1));
        if ((bits[offset] & bit) != 0)
        {
            return null;
        }

        bits[offset] |= bit;
        return new(
            item,
            [new(item.Batch, CompareKind.At, item.Revision), new(path, CompareKind.At, marks?.Revision ?? Revision.Missing)],
            new(WriteKind.Set, path, Encoding.ASCII.GetBytes(Convert.ToHexStringLower(bits))));
    }

    /// <summary>Returns the transaction that deletes files of marks, unless one of their batches is queued or failed.</summary>
    public static DoozerTransaction CreateDeletion(StreamFiles files, IReadOnlyList<string> marks)
    {
        var batches = marks.Select(static path => StreamFiles.FindMarkedBatch(path)!).Distinct();
        var places = batches.SelectMany(queued => new[] { queued, files.FailedPathOf(queued) });
        return new(
            [.. places.Select(static path => new DoozerCompare(path, CompareKind.At, Revision.Missing))],
            [.. marks.Select(static path => new DoozerWrite(WriteKind.Delete, path))],
            []);
    }

    /// <summary>
    /// Determines whether a file among a batch's marks was written for that batch. Files that were copied to a new store can
    /// include marks whose batch is gone, and a later batch can get that name. Such marks are older than its publication. A batch
    /// whose name is above its revision was copied too, together with its marks.
    /// </summary>
    public static bool BelongsTo(DoozerEntry marks, string batch, Revision revision) =>
        StreamFiles.FindPublication(batch) is not { } published || published > revision || marks.Revision >= published;

    /// <summary>
    /// Rejects a late call, which cannot be told from a repetition whose marks are gone. That loses nothing: a failed batch still
    /// has the event, and the reader repeats the call with a rewritten file.
    /// </summary>
    public static void RequireQueued(QueuedEvent item, Revision queued)
    {
        if (queued != item.Revision)
        {
            throw new InvalidOperationException(
                $"The event was not applied by this call, because its batch {item.Batch} has left the queue or was rewritten. "
                + "Await WriteStateOnceAsync in the handler. A batch that is still queued is delivered again.");
        }
    }

    private static byte[] Parse(DoozerEntry marks, ValueCodec codec)
    {
        var text = codec.Decode(marks.Path, marks.Value).Span;
        var bits = new byte[text.Length / 2];
        if (Convert.FromHexString(text, bits, out _, out _) != OperationStatus.Done)
        {
            throw new InvalidOperationException(
                $"The event was not applied, because {marks.Path} is damaged. Delete it to apply the batch's events again.");
        }

        return bits;
    }
}
