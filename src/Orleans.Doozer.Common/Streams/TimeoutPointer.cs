using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Orleans.Doozer;

/// <summary>The owner of a named timeout, as its pointer's value describes it for operators.</summary>
/// <param name="Name">The timeout's name.</param>
/// <param name="Grain">The grain's ID.</param>
internal sealed record TimeoutOwner(string Name, string Grain);

/// <summary>
/// The file by which a state finds the scheduled batch of one of its named timeouts. Its path is
/// <c>ROOT/timeouts/STATE.NAME.DUE-QUEUE/REVISION</c>, where STATE and NAME are hashes.
/// </summary>
/// <remarks>
/// A pointer is appended directly after its batch, so the batch's name is the preceding revision. The path alone therefore locates
/// the batch, without an encryption key, and also after a restore or a load. No other batch ever gets that path, so a pointer that
/// outlives its batch is harmless.
/// </remarks>
/// <param name="Path">The pointer's path.</param>
/// <param name="NameHash">The hash of the timeout's name.</param>
/// <param name="Batch">The path of the batch while it is scheduled.</param>
internal sealed record TimeoutPointer(string Path, string NameHash, string Batch)
{
    /// <summary>The most timeouts of one state. A clear deletes them and their pointers in one transaction.</summary>
    public const int MaxPerState = 16;

    private const string DirectoryName = "timeouts";
    private const string NameProperty = "name";
    private const string GrainProperty = "grain";

    // Operators search dumps for the ID, so letters are not escaped.
    private static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the directory to which the pointer of a batch is appended.</summary>
    /// <param name="files">The batch's provider.</param>
    /// <param name="batchDirectory">The directory from <see cref="DelayedBatches.DirectoryOf"/>.</param>
    /// <param name="statePath">The file of the state that owns the timeout.</param>
    /// <param name="name">The timeout's name.</param>
    public static string DirectoryOf(StreamFiles files, string batchDirectory, string statePath, string name)
    {
        var place = batchDirectory.AsSpan(batchDirectory.LastIndexOf('/') + 1);
        return $"{files.Root}/{DirectoryName}/{HashState(statePath)}.{HashName(name)}.{place}";
    }

    /// <summary>Returns the glob of all of a provider's pointers.</summary>
    public static string GlobOf(StreamFiles files) => $"{files.Root}/{DirectoryName}/*/*";

    /// <summary>Returns the glob of a provider's pointers that belong to one state.</summary>
    public static string GlobOf(StreamFiles files, string statePath) => $"{files.Root}/{DirectoryName}/{HashState(statePath)}.*/*";

    public static string HashName(string name) => Hash(name, bytes: 8);

    /// <summary>Determines, without allocating, whether a path has the depth and the directory of a pointer.</summary>
    public static bool Contains(string path) => StreamFiles.IsTwoBelow(path, $"/{DirectoryName}");

    /// <summary>Returns null for every other file.</summary>
    public static TimeoutPointer? TryParse(string path)
    {
        if (!Contains(path) || StreamFiles.FindPublication(path) is not { Value: > 1 } revision)
        {
            return null;
        }

        var directory = DoozerPath.Parent(path);
        if (directory[(directory.LastIndexOf('/') + 1)..].Split('.') is not [_, var name, var place])
        {
            return null;
        }

        var root = DoozerPath.Parent(DoozerPath.Parent(directory));
        var batch = DoozerWrite.AppendedPath($"{root}/{DelayedBatches.DirectoryName}/{place}", new(revision.Value - 1));
        return StreamPath.TryParse(batch) is null ? null : new(path, name, batch);
    }

    /// <summary>Returns a pointer's value, before any encryption.</summary>
    public static byte[] Format(TimeoutOwner owner)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Readable))
        {
            json.WriteStartObject();
            json.WriteString(NameProperty, owner.Name);
            json.WriteString(GrainProperty, owner.Grain);
            json.WriteEndObject();
        }

        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Reads a pointer's decoded value, or returns null if it is damaged.</summary>
    public static TimeoutOwner? ReadOwner(ReadOnlyMemory<byte> plain)
    {
        try
        {
            using var json = JsonDocument.Parse(plain);
            return new($"{json.RootElement.GetProperty(NameProperty)}", $"{json.RootElement.GetProperty(GrainProperty)}");
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            // The batch is then shown like one without a name.
            return null;
        }
    }

    private static string HashState(string statePath) => Hash(statePath, bytes: 16);

    private static string Hash(string text, int bytes) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, bytes);
}
