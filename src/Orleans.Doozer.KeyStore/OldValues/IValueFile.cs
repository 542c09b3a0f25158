using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>A scratch file of a <see cref="ValueArchive"/>, which the host provides. Disposal frees its space.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IValueFile : IDisposable
{
    /// <summary>Gets the size of the file.</summary>
    long Length { get; }

    /// <summary>Appends records, and returns their positions.</summary>
    /// <exception cref="IOException">The records were not written. Earlier ones are unaffected.</exception>
    int[] Append(IReadOnlyList<byte[]> records);

    /// <summary>Reads a record on any thread. Returns null if it is unreadable or damaged, or if the file is closed.</summary>
    byte[]? TryRead(int position, int length);
}
