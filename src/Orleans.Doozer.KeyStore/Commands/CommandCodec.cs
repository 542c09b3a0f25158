using System.Buffers.Binary;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore.Protocol;

namespace Orleans.Doozer.KeyStore;

/// <summary>The encoding of commands in the log and in the journal (commands.proto).</summary>
/// <remarks>The values of a decoded command refer to its bytes, so code that keeps a value must copy it.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CommandCodec
{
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
        Read(bytes, newest, out var problem) ?? throw new InvariantViolationException($"a command in the log {problem}");

    /// <summary>
    /// Decodes a command that is not in the log yet. Returns false if it is unreadable or needs a format above
    /// <paramref name="newest"/>.
    /// </summary>
    public static bool TryDecode(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out Command? command, int newest = StoreFormat.Newest) =>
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

    private static Command? Read(ReadOnlyMemory<byte> bytes, int newest, out string problem)
    {
        problem = FieldReader.Unreadable;
        try
        {
            return LegacyCommand.Is(bytes.Span) ? LegacyCommand.Read(bytes.Span) : CommandReader.Read(bytes, newest);
        }
        catch (InvalidProtocolBufferException exception)
        {
            problem = $"cannot be decoded: {exception.Message}";
        }
        catch (InvalidDataException exception)
        {
            problem = exception.Message;
        }

        return null;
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
