using Orleans.Doozer.Operations.Console;

namespace Orleans.Doozer.Operations.Dump;

/// <summary>
/// Dumps a compressed grain state as text that an operator can read and edit. A mark before that text records the compression,
/// so that a load restores each file's own encoding.
/// </summary>
internal static class DumpedState
{
    // No escaped value starts with this, so a value cannot be mistaken for a marked one.
    private static ReadOnlySpan<byte> Mark => @"\z"u8;

    /// <summary>Writes the line of a stored file.</summary>
    internal static void Write(OutputWriter output, string path, ReadOnlySpan<byte> stored)
    {
        if (Expand(path, stored) is not { Length: > 0 } plain)
        {
            DumpFormat.Write(output, path, stored);
            return;
        }

        output.Write(path);
        output.Write(" ");
        output.Write(Mark);
        DumpFormat.WriteValue(output, plain);
    }

    /// <summary>Removes the mark from an escaped value, and returns whether it had one.</summary>
    internal static bool TryRemoveMark(string path, ref ReadOnlySpan<byte> text)
    {
        if (!text.StartsWith(Mark) || OrleansFiles.FindOwner(path) is null)
        {
            return false;
        }

        text = text[Mark.Length..];
        return true;
    }

    /// <summary>Determines whether two stored values have the same line. Compressors can differ in their output.</summary>
    internal static bool AreSame(string path, ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        if (left.SequenceEqual(right))
        {
            return true;
        }

        return Expand(path, left) is { } first && Expand(path, right) is { } second && first.AsSpan().SequenceEqual(second);
    }

    private static byte[]? Expand(string path, ReadOnlySpan<byte> stored)
    {
        if (!stored.StartsWith(Gzip.Prefix) || OrleansFiles.FindOwner(path) is null)
        {
            return null;
        }

        try
        {
            return Gzip.Decompress(stored, Gzip.MaxPlainBytes);
        }
        catch (FormatException)
        {
            // A damaged value is dumped exactly, too.
            return null;
        }
    }
}
