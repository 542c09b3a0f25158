using Newtonsoft.Json;

namespace Orleans.Doozer;

/// <summary>Specifies the kind of a write.</summary>
public enum WriteKind
{
    /// <summary>Consumes a revision without changing a file.</summary>
    Nop = 0,

    /// <summary>Writes a file.</summary>
    Set = 1,

    /// <summary>Deletes a file. Deleting a lease file revokes the lease and deletes all files bound to it.</summary>
    Delete = 2,

    /// <summary>Adds a file to a directory. Its name is its revision in 16 digits, so names sort in insertion order.</summary>
    Append = 3,

    /// <summary>
    /// Adds the value to the file's value, and writes the sum. All three are 64-bit integers in decimal text, and a missing file
    /// counts as 0. The file keeps its lease or deadline, unless the write has one. The store rejects an addition until all nodes
    /// support it.
    /// </summary>
    Add = 5,    // The TCP protocol uses 4 for Nop.
}

/// <summary>Represents a change to one file, which gets its own revision.</summary>
/// <param name="Kind">The kind of write.</param>
/// <param name="Path">The file; the directory for <see cref="WriteKind.Append"/>; ignored by <see cref="WriteKind.Nop"/>.</param>
/// <param name="Value">The complete new value, or the number to add. The memory must not be modified.</param>
/// <param name="Lease">
/// The lease that makes the file ephemeral. With none, the file is persistent, even if it was bound before.
/// </param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.Write")]
public sealed record DoozerWrite(
    [property: Id(0)] WriteKind Kind,
    [property: Id(1)] string Path,
    [property: Id(2), JsonConverter(typeof(BytesConverter))] ReadOnlyMemory<byte> Value = default,
    [property: Id(3)] LeaseId Lease = default)
{
    /// <summary>Returns the path of the file that a <see cref="WriteKind.Append"/> created.</summary>
    public static string AppendedPath(string directory, Revision revision) =>
        DoozerPath.Combine(directory, revision.Value.ToString("d16", System.Globalization.CultureInfo.InvariantCulture));
}
