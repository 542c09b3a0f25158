using System.Buffers;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Cloning;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.WireProtocol;

namespace Doozer.Silo.Native;

/// <summary>
/// Replaces a value that this node cannot deserialize. It fits only a field of type <see cref="object"/> or
/// <see cref="Exception"/>, so a message with an unreadable typed field still fails. It is an exception because Orleans
/// resolves the type names of exceptions through the same converter.
/// </summary>
internal sealed class UnreadableValue() : Exception("The sender used a type that this node cannot deserialize.");

/// <summary>Skips the value when reading, and writes null when the node forwards the call or replies.</summary>
[RegisterSerializer]
[RegisterCopier]
internal sealed class UnreadableValueCodec : IFieldCodec<UnreadableValue>, IDeepCopier<UnreadableValue>
{
    public UnreadableValue ReadValue<TInput>(ref Reader<TInput> reader, Field field)
    {
        reader.ConsumeUnknownField(field);
        return new UnreadableValue();
    }

    public void WriteField<TBufferWriter>(
        ref Writer<TBufferWriter> writer, uint fieldIdDelta, Type? expectedType, UnreadableValue? value)
        where TBufferWriter : IBufferWriter<byte> => ReferenceCodec.WriteNullReference(ref writer, fieldIdDelta);

    public UnreadableValue DeepCopy(UnreadableValue? input, CopyContext context) => input!;
}
