using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore.Protocol;

namespace Orleans.Doozer.KeyStore;

/// <summary>The encoding of commands in the log and in the journal (commands.proto).</summary>
public static class CommandCodec
{
    private const string Unreadable = "contains data that this version cannot read";
    private static readonly MessageParser<CommandMessage> Parser = CommandMessage.Parser.WithDiscardUnknownFields(true);

    /// <summary>Encodes a command.</summary>
    public static byte[] Encode(Command command)
    {
        var message = new CommandMessage
        {
            Version = (uint)FormatOf(command),
            Author = command.Author ?? "",
        };
        if (command.Request is { } id)
        {
            var (low, high) = ToHalves(id.Client);
            message.Request = new() { ClientLow = low, ClientHigh = high, Sequence = id.Sequence, Since = id.Since };
        }

        var (compares, then, otherwise) = command.Transaction;
        var first = then.Length > 0 ? then[0].Path : "";
        foreach (var compare in compares)
        {
            message.Compares.Add(new CompareMessage
            {
                Path = compare.Path == first ? "" : compare.Path,
                Kind = (int)compare.Kind,
                Revision = compare.Revision.Value,
                Value = UnsafeByteOperations.UnsafeWrap(compare.Value),
                Lease = compare.Lease.Value,
            });
        }

        AddTo(message.Then, then);
        AddTo(message.Otherwise, otherwise);
        return message.ToByteArray();
    }

    /// <summary>
    /// Decodes a command from the log. <paramref name="newest"/> is the newest <see cref="StoreFormat"/> that it may use.
    /// </summary>
    /// <exception cref="InvariantViolationException">This version cannot read the command. A decided command must not be
    /// skipped, because the node's state would diverge from the others.</exception>
    public static Command Decode(ReadOnlyMemory<byte> bytes, int newest = StoreFormat.Newest) =>
        Read(bytes.Span, newest, out var problem) ?? throw new InvariantViolationException($"a command in the log {problem}");

    /// <summary>
    /// Decodes a command that is not in the log yet. Returns false if it is unreadable or needs a format above
    /// <paramref name="newest"/>.
    /// </summary>
    public static bool TryDecode(
        ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out Command? command, int newest = StoreFormat.Newest) =>
        (command = Read(bytes, newest, out _)) is not null;

    /// <summary>Returns the oldest format that can express a command.</summary>
    private static int FormatOf(Command command)
    {
        if (Array.Exists(command.Transaction.Then, IsAdd) || Array.Exists(command.Transaction.Else, IsAdd))
        {
            return StoreFormat.AtomicAdd;
        }

        return command.Author is null ? StoreFormat.First : StoreFormat.Stamps;

        static bool IsAdd(DoozerWrite write) => write.Kind == WriteKind.Add;
    }

    private static Command? Read(ReadOnlySpan<byte> bytes, int newest, out string? problem)
    {
        CommandMessage message;
        try
        {
            if (LegacyCommand.Is(bytes))
            {
                problem = Unreadable;
                return LegacyCommand.Read(bytes);
            }

            message = Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException exception)
        {
            problem = $"cannot be decoded: {exception.Message}";
            return null;
        }

        // The parser drops unknown fields, which shortens the message. They had a meaning in a newer version, so it is
        // rejected.
        problem = message.Version < StoreFormat.First || message.Version > newest
            ? $"has version {message.Version}, but this node reads version {newest}; upgrade it"
            : message.CalculateSize() != bytes.Length || !IsKnown(message) ? Unreadable
            : null;
        if (problem is not null)
        {
            return null;
        }

        return new(ToRequestId(message.Request), ToTransaction(message))
        {
            Author = message.Author.Length == 0 ? null : message.Author,
        };
    }

    private static void AddTo(RepeatedField<WriteMessage> messages, DoozerWrite[] writes)
    {
        foreach (var write in writes)
        {
            messages.Add(new WriteMessage
            {
                Kind = (int)write.Kind,
                Path = write.Path,
                Value = UnsafeByteOperations.UnsafeWrap(write.Value),
                Lease = write.Lease.Value,
            });
        }
    }

    private static bool IsKnown(CommandMessage message) =>
        (message.Author.Length == 0 || (message.Version >= StoreFormat.Stamps && AuthorName.IsValidInLog(message.Author)))
        && All(message.Compares, static compare => (uint)compare.Kind <= (uint)CompareKind.Lease)
        && AreKnown(message.Then, message.Version)
        && AreKnown(message.Otherwise, message.Version);

    private static bool AreKnown(RepeatedField<WriteMessage> writes, uint format) => format < StoreFormat.AtomicAdd
        ? All(writes, static write => (uint)write.Kind <= (uint)WriteKind.Append)
        : All(writes, static write => (uint)write.Kind is <= (uint)WriteKind.Append or (uint)WriteKind.Add);

    // LINQ would allocate an iterator for each field of each command on each node.
    private static bool All<T>(RepeatedField<T> items, Func<T, bool> holds)
    {
        for (var i = 0; i < items.Count; i++)
        {
            if (!holds(items[i]))
            {
                return false;
            }
        }

        return true;
    }

    private static DoozerTransaction ToTransaction(CommandMessage message)
    {
        var first = message.Then.Count > 0 ? message.Then[0].Path : "";
        var compares = new DoozerCompare[message.Compares.Count];
        for (var i = 0; i < compares.Length; i++)
        {
            var compare = message.Compares[i];
            compares[i] = new(
                compare.Path.Length == 0 ? first : compare.Path,
                (CompareKind)compare.Kind, new(compare.Revision), compare.Value.Memory, new(compare.Lease));
        }

        return new(compares, ToWrites(message.Then), ToWrites(message.Otherwise));
    }

    private static DoozerWrite[] ToWrites(RepeatedField<WriteMessage> messages)
    {
        var writes = messages.Count == 0 ? [] : new DoozerWrite[messages.Count];
        for (var i = 0; i < writes.Length; i++)
        {
            var write = messages[i];
            writes[i] = new((WriteKind)write.Kind, write.Path, write.Value.Memory, new(write.Lease));
        }

        return writes;
    }

    internal static (ulong Low, ulong High) ToHalves(Guid client)
    {
        Span<byte> bytes = stackalloc byte[16];
        client.TryWriteBytes(bytes);
        return (BinaryPrimitives.ReadUInt64LittleEndian(bytes), BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]));
    }

    internal static Guid FromHalves(ulong low, ulong high)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, low);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[8..], high);
        return new Guid(bytes);
    }

    internal static RequestId? ToRequestId(RequestMessage? message) =>
        message is null ? null : new(FromHalves(message.ClientLow, message.ClientHigh), message.Sequence, message.Since);
}
