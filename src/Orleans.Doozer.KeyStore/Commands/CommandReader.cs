using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore.Protocol;

namespace Orleans.Doozer.KeyStore;

/// <summary>Reads a <see cref="CommandMessage"/> directly into a command, whose values refer to the encoded bytes.</summary>
internal static class CommandReader
{
    /// <summary>Reads a command of a format up to <paramref name="newest"/>.</summary>
    /// <exception cref="InvalidDataException">The command is malformed, or uses something that its format lacks.</exception>
    [MethodImpl(Compilation.HotInReplay)]
    public static Command Read(ReadOnlyMemory<byte> bytes, int newest)
    {
        var fields = new FieldReader(bytes);
        var format = fields.ReadInt64(CommandMessage.VersionFieldNumber);
        if (format < StoreFormat.First || format > newest)
        {
            throw new InvalidDataException($"has version {format}, but this node reads version {newest}; upgrade it");
        }

        var request = ReadRequest(fields.ReadMessage(CommandMessage.RequestFieldNumber));

        // The conditions are read last, because they omit the path of the first write.
        var conditions = fields;
        fields.SkipMessages(CommandMessage.ComparesFieldNumber);
        var then = fields.ReadMessages(CommandMessage.ThenFieldNumber, format, ReadWrite);
        var otherwise = fields.ReadMessages(CommandMessage.OtherwiseFieldNumber, format, ReadWrite);
        var author = fields.ReadString(CommandMessage.AuthorFieldNumber);
        fields.RequireEnd();
        RequireKnown(author is null || (format >= StoreFormat.Stamps && AuthorName.IsValidInLog(author)));

        var firstPath = then.Length > 0 ? then[0].Path : "";
        var compares = conditions.ReadMessages(CommandMessage.ComparesFieldNumber, firstPath, ReadCompare);
        return new(request, new(compares, then, otherwise)) { Author = author };
    }

    [MethodImpl(Compilation.HotInReplay)]
    private static RequestId? ReadRequest(FieldReader? message)
    {
        if (message is not { } fields)
        {
            return null;
        }

        var low = fields.ReadFixed64(RequestMessage.ClientLowFieldNumber);
        var high = fields.ReadFixed64(RequestMessage.ClientHighFieldNumber);
        var sequence = fields.ReadInt64(RequestMessage.SequenceFieldNumber);
        var since = fields.ReadInt64(RequestMessage.SinceFieldNumber);
        fields.RequireEnd();
        return new(CommandCodec.FromHalves((ulong)low, (ulong)high), sequence, since);
    }

    [MethodImpl(Compilation.HotInReplay)]
    private static DoozerCompare ReadCompare(FieldReader fields, string firstPath)
    {
        var path = fields.ReadString(CompareMessage.PathFieldNumber) ?? firstPath;
        var kind = fields.ReadInt64(CompareMessage.KindFieldNumber);
        var revision = fields.ReadSInt64(CompareMessage.RevisionFieldNumber);
        var value = fields.ReadBytes(CompareMessage.ValueFieldNumber);
        var lease = fields.ReadFixed64(CompareMessage.LeaseFieldNumber);
        fields.RequireEnd();
        RequireKnown(kind is >= 0 and <= (long)CompareKind.Lease);
        return new(path, (CompareKind)kind, new(revision), value, new(lease));
    }

    [MethodImpl(Compilation.HotInReplay)]
    private static DoozerWrite ReadWrite(FieldReader fields, long format)
    {
        var kind = fields.ReadInt64(WriteMessage.KindFieldNumber);
        var path = fields.ReadString(WriteMessage.PathFieldNumber) ?? "";
        var value = fields.ReadBytes(WriteMessage.ValueFieldNumber);
        var lease = fields.ReadFixed64(WriteMessage.LeaseFieldNumber);
        fields.RequireEnd();
        var isKnownAdd = kind == (long)WriteKind.Add && format >= StoreFormat.AtomicAdd;
        RequireKnown(isKnownAdd || kind is >= 0 and <= (long)WriteKind.Append);
        return new((WriteKind)kind, path, value, new(lease));
    }

    private static void RequireKnown(bool isKnown)
    {
        if (!isKnown)
        {
            throw new InvalidDataException(FieldReader.Unreadable);
        }
    }
}
