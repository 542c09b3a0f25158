namespace Orleans.Doozer.Operations.Dump;

/// <summary>Keeps the compression of grain states out of dumps, so that an operator can read and edit them.</summary>
internal static class DumpedState
{
    // The text of a larger state could not be loaded, so that state keeps its stored bytes.
    private const int MaxBytes = 1 << 20;

    /// <summary>Returns the value that a dump has for a stored file.</summary>
    internal static ReadOnlyMemory<byte> Expand(string path, ReadOnlyMemory<byte> stored)
    {
        if (!stored.Span.StartsWith(Gzip.Prefix) || OrleansFiles.FindOwner(path) is null)
        {
            return stored;
        }

        try
        {
            // A state that itself starts like an encoded value is wrapped in gzip, and must stay wrapped.
            var plain = Gzip.Decompress(stored.Span, MaxBytes);
            return plain.AsSpan().StartsWith("doozer:"u8) || OrleansFiles.IsCleared(path, plain) ? stored : plain;
        }
        catch (FormatException)
        {
            // A damaged value is dumped exactly, too.
            return stored;
        }
    }

    /// <summary>Returns the value to store for a dumped file. The states would otherwise need several times their room.</summary>
    /// <param name="path">The file's path.</param>
    /// <param name="dumped">Its value in the dump.</param>
    /// <param name="existing">Its current value, or null if it is missing.</param>
    internal static ReadOnlyMemory<byte> Shrink(string path, ReadOnlyMemory<byte> dumped, ReadOnlyMemory<byte>? existing)
    {
        if (OrleansFiles.FindOwner(path) is null || OrleansFiles.IsNameRecord(path) || dumped.Span.StartsWith("doozer:"u8))
        {
            return dumped;
        }

        if (existing is not { } stored || OrleansFiles.IsCleared(path, stored.Span))
        {
            return Gzip.CompressIfSmaller(dumped);
        }

        if (Expand(path, stored).Span.SequenceEqual(dumped.Span))
        {
            return stored;
        }

        return stored.Span.StartsWith(Gzip.Prefix) ? Gzip.CompressIfSmaller(dumped) : dumped;
    }
}
