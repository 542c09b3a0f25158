using Google.Protobuf;
using Orleans.Doozer.KeyStore.Protocol;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Reads the commands of <see cref="StoreFormat.Legacy"/>. They stay in the log of a migrated node as they were written, because
/// the hash of the log covers their bytes, and they keep their meaning, because other replicas have their effects in a snapshot.
/// </summary>
internal static class LegacyCommand
{
    private static readonly MessageParser<LegacyCommandMessage> Parser =
        LegacyCommandMessage.Parser.WithDiscardUnknownFields(true);

    /// <summary>Checks whether a command starts with the version field of that format.</summary>
    public static bool Is(ReadOnlySpan<byte> bytes) => bytes is [0x08, StoreFormat.Legacy, ..];

    /// <summary>Decodes a command, or returns null if it contains something unknown.</summary>
    /// <exception cref="InvalidProtocolBufferException">The bytes are malformed.</exception>
    public static Command? Read(ReadOnlySpan<byte> bytes)
    {
        var message = Parser.ParseFrom(bytes);
        if (message.CalculateSize() != bytes.Length || (uint)message.Kind > (uint)WriteKind.Delete)
        {
            return null;
        }

        // A delete below a file compared its revision with that of a missing file; NotNewer always holds there.
        var write = new DoozerWrite((WriteKind)message.Kind, message.Path, message.Value.Memory);
        var isExact = write.Kind == WriteKind.Delete && message.Expected < Revision.Clobber.Value
            && DoozerPath.IsValid(write.Path);
        var transaction = DoozerTransaction.OfOne(write, new(message.Expected), isExact ? CompareKind.At : CompareKind.NotNewer);
        return new(CommandCodec.ToRequestId(message.Request), transaction) { IsLegacy = true };
    }
}
