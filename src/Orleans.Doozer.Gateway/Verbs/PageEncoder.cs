using Google.Protobuf;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>
/// Encodes the pages of watches. A directory grain delivers the same instance of a change to all its subscribers, so the recent
/// small changes are kept encoded, and each further watcher only copies them.
/// </summary>
/// <remarks>
/// Protobuf reads concatenated messages as one, so a page consists of one message for each change, and its cursor.
/// </remarks>
internal sealed class PageEncoder
{
    private const int RecentChanges = 64;
    private readonly EncodedChange?[] _recent = new EncodedChange?[RecentChanges];

    /// <summary>Converts a page of any size. The message refers to the values without copying them.</summary>
    public static FollowAnswer ToMessage(WatchStreamReply page)
    {
        var answer = ToCursor(page);
        answer.Changes.AddRange(page.Events.Select(ToMessage));
        return answer;
    }

    /// <summary>Returns the response for a page, or null if it exceeds <see cref="TransferBudget.SmallBytes"/>.</summary>
    public Response? EncodeIfSmall(WatchStreamReply page)
    {
        var cursor = ToCursor(page);
        var cursorBytes = cursor.CalculateSize();
        Span<byte> buffer = stackalloc byte[TransferBudget.SmallBytes];
        var length = 0;
        foreach (var change in page.Events)
        {
            var free = buffer[length..^cursorBytes];
            if (ChangeBuffer.ValueBytesOf(change) > free.Length)
            {
                return null;
            }

            var encoded = Encode(change);
            if (!encoded.AsSpan().TryCopyTo(free))
            {
                return null;
            }

            length += encoded.Length;
        }

        cursor.WriteTo(buffer.Slice(length, cursorBytes));
        return new() { Rev = page.Next.Value - 1, Value = ByteString.CopyFrom(buffer[..(length + cursorBytes)]) };
    }

    private static FollowAnswer ToCursor(WatchStreamReply page) => new()
    {
        Next = page.Next.Value,
        Number = page.Changes,
        Revision = page.Status.Revision.Value,
        CompleteThrough = page.CompleteThrough.Value,
    };

    private static FileChange ToMessage(DoozerEvent change)
    {
        var entry = new DoozerEntry(change.Path, change.Value, change.Revision)
        {
            Time = change.Time,
            Author = change.Author,
            Lease = change.Lease,
        };
        var message = new FileChange { Kind = (int)change.Kind, File = PageVerbs.ToState(entry) };
        if (change.Previous is { } previous)
        {
            message.Previous = PageVerbs.ToState(previous);
        }

        return message;
    }

    private byte[] Encode(DoozerEvent change)
    {
        // Only the instance identifies a change, because each store has its own revisions.
        ref var recent = ref _recent[change.Revision.Value % RecentChanges];
        if (Volatile.Read(ref recent) is { } known && ReferenceEquals(known.Change, change))
        {
            return known.Bytes;
        }

        var bytes = new FollowAnswer { Changes = { ToMessage(change) } }.ToByteArray();
        Volatile.Write(ref recent, new(change, bytes));
        return bytes;
    }

    private sealed record EncodedChange(DoozerEvent Change, byte[] Bytes);
}
