using System.Diagnostics.CodeAnalysis;
using Orleans.Serialization;

namespace Orleans.Doozer.Streaming;

/// <summary>Reads the batch of a plain or encrypted file.</summary>
internal sealed class BatchDecoder(Serializer serializer, ValueCodec codec)
{
    /// <summary>Determines whether a file is encrypted with a key that this process does not have.</summary>
    public bool LacksKey(DoozerEntry file) => LacksKey(file, codec);

    /// <inheritdoc cref="LacksKey(DoozerEntry)"/>
    public static bool LacksKey(DoozerEntry file, ValueCodec codec)
    {
        if (FindKeyId(file) is not { } id)
        {
            return false;
        }

        try
        {
            return !codec.HasKey(id);
        }
        catch (ValueCodecException)
        {
            // The key file is unreadable, and may be repaired.
            return true;
        }
    }

    public bool TryRead(
        DoozerEntry file, [NotNullWhen(true)] out DoozerStreamBatch? batch, [NotNullWhen(false)] out string? problem)
    {
        try
        {
            batch = BatchFile.TryRead(codec.Decode(file.Path, file.Value), FindSequenceNumber(file), serializer);
            batch?.Path = file.Path;
            batch?.FileRevision = file.Revision.Value;
            problem = batch is null ? $"{file.Path} lacks a batch's header; inspect it with 'doozer get'" : null;
        }
        catch (ValueCodecException exception)
        {
            batch = null;
            problem = exception.Message;
        }

        return problem is null;
    }

    // Batches are read in the order of their names. A retry, a restore or 'doozer encrypt' raises a file's revision above those
    // of later batches, so only the name keeps their tokens in order.
    private static Revision FindSequenceNumber(DoozerEntry file) => StreamFiles.FindPublication(file.Path) ?? file.Revision;

    private static string? FindKeyId(DoozerEntry file)
    {
        try
        {
            return ValueCodec.FindKeyId(file.Path, file.Value.Span);
        }
        catch (ValueCodecException)
        {
            // The file is damaged, which reading it reports.
            return null;
        }
    }
}
