using Google.Protobuf;
using Google.Protobuf.Collections;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Gateway.Protocol;

/// <summary>
/// An encoded response that refers to the store's large values instead of copying them. Protobuf allows fields in any order, so
/// each field that holds such a value is moved to the end of its message.
/// </summary>
internal sealed class SplicedMessage
{
    private const int MaxFieldHeaderBytes = 10;

    private SplicedMessage(ReadOnlyMemory<byte> start)
    {
        Parts = [start];
        Length = start.Length;
    }

    /// <summary>Gets the pieces of the encoding, in order.</summary>
    public List<ReadOnlyMemory<byte>> Parts { get; }

    public int Length { get; private set; }

    /// <summary>Returns the memory that the encoding will hold. <paramref name="body"/> is the message for its value.</summary>
    public static TransferSize Measure(Response response, IMessage? body)
    {
        ReadOnlyMemory<byte>[] values = [.. ValuesOf(body ?? response).Where(IsLarge).Select(static value => value.Memory)];
        var bytes = response.CalculateSize() + (body?.CalculateSize() ?? 0);
        return new(bytes - values.Sum(static value => value.Length), values);
    }

    /// <summary>Encodes a response, and removes the large values from both messages.</summary>
    public static SplicedMessage Encode(Response response, IMessage? body) =>
        body is null ? Encode(response) : Copy(response).Append(Response.ValueFieldNumber, Encode(body));

    private static bool IsLarge(ByteString value) => value.Length > TransferBudget.SmallBytes;

    private static IEnumerable<ByteString> ValuesOf(IMessage? message) => message switch
    {
        Response response => [response.Value],
        FileState file => [file.Value],
        TransactionFound found => [found.Value],
        FileChange change => ValuesOf(change.File).Concat(ValuesOf(change.Previous)),
        ReadAnswer answer => answer.Files.Select(static file => file.Value),
        FollowAnswer answer => answer.Changes.SelectMany(ValuesOf),
        TransactionAnswer answer => answer.Found.Select(static found => found.Value),
        _ => [],
    };

    private static SplicedMessage Encode(IMessage message) => message switch
    {
        _ when !ValuesOf(message).Any(IsLarge) => Copy(message),
        Response response => MoveValue(response, Response.ValueFieldNumber, response.Value, response.ClearValue),
        FileState file => MoveValue(file, FileState.ValueFieldNumber, file.Value, file.ClearValue),
        TransactionFound found => MoveValue(found, TransactionFound.ValueFieldNumber, found.Value, found.ClearValue),
        FileChange change => MoveFiles(change),
        ReadAnswer answer => MoveItems(answer, ReadAnswer.FilesFieldNumber, answer.Files),
        FollowAnswer answer => MoveItems(answer, FollowAnswer.ChangesFieldNumber, answer.Changes),
        TransactionAnswer answer => MoveItems(answer, TransactionAnswer.FoundFieldNumber, answer.Found),
        _ => Copy(message),
    };

    private static SplicedMessage Copy(IMessage message) => new(message.ToByteArray());

    private static SplicedMessage MoveValue(IMessage message, int field, ByteString value, Action clear)
    {
        clear();
        return Copy(message).Append(field, new(value.Memory));
    }

    private static SplicedMessage MoveFiles(FileChange change)
    {
        var file = change.File;
        var previous = change.Previous;
        change.File = null;
        change.Previous = null;
        var encoded = Copy(change).Append(FileChange.FileFieldNumber, Encode(file));
        return previous is null ? encoded : encoded.Append(FileChange.PreviousFieldNumber, Encode(previous));
    }

    private static SplicedMessage MoveItems<T>(IMessage message, int field, RepeatedField<T> items)
        where T : IMessage
    {
        var moved = items.ToArray();
        items.Clear();
        return moved.Aggregate(Copy(message), (encoded, item) => encoded.Append(field, Encode(item)));
    }

    private SplicedMessage Append(int field, SplicedMessage content)
    {
        var header = new byte[MaxFieldHeaderBytes];
        using var writer = new CodedOutputStream(header);
        writer.WriteTag(field, WireFormat.WireType.LengthDelimited);
        writer.WriteLength(content.Length);
        var headerBytes = (int)writer.Position;
        Parts.Add(header.AsMemory(0, headerBytes));
        Parts.AddRange(content.Parts);
        Length += headerBytes + content.Length;
        return this;
    }
}
