using System.Text.Json;

namespace Orleans.Doozer.Streaming;

/// <summary>Reads whom a file names. A damaged file names nobody, but one whose key is missing may name any grain.</summary>
internal sealed class ErasureDecoder(ValueCodec codec)
{
    public StreamId? ReadStream(DoozerEntry batch)
    {
        if (BatchHeader.TryRead(Decode(batch)) is not { } header)
        {
            return null;
        }

        return BatchFile.CreateStreamId(header.Namespace, header.Key);
    }

    public string? ReadGrain(DoozerEntry pointer) => TimeoutPointer.ReadOwner(Decode(pointer))?.Grain;

    public FailureRecord? ReadRecord(DoozerEntry record)
    {
        try
        {
            return JsonSerializer.Deserialize(Decode(record).Span, FailureJson.Default.FailureRecord);
        }
        catch (JsonException)
        {
            // The record is still deleted with its batch.
            return null;
        }
    }

    /// <summary>Returns a file's plain value, which is empty if the file is damaged.</summary>
    /// <exception cref="InvalidOperationException">This silo lacks the file's key.</exception>
    public ReadOnlyMemory<byte> Decode(DoozerEntry file)
    {
        try
        {
            return codec.Decode(file.Path, file.Value);
        }
        catch (ValueCodecException exception) when (BatchDecoder.LacksKey(file, codec))
        {
            throw ErasureRefusal.Create(
                $"{file.Path} may name it, and cannot be read: {exception.Message}",
                "Give the silo that key, or delete the file");
        }
        catch (ValueCodecException)
        {
            // No key can read the file, and it must not block the erasure of every grain.
            return default;
        }
    }
}
