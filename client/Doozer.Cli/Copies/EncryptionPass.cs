using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;

namespace Doozer.Cli.Copies;

/// <summary>Decides the new value of each file in one pass of <c>doozer encrypt</c>, and counts the files.</summary>
/// <param name="codec">The codec.</param>
/// <param name="targetKey">The ID of the key that all files should have, or null to decode them.</param>
/// <param name="bytesMax">The cluster's limit for a value.</param>
internal sealed class EncryptionPass(ValueCodec codec, string? targetKey, int bytesMax)
{
    internal const string CompressionRemedy =
        "set the storage's Compress (or the silos' CompressState) to true and add --keep-compression";

    private const int ProblemsMax = 1000;

    internal bool KeepsCompression { get; init; }

    /// <summary>The number of files for each description of an encoding.</summary>
    internal Dictionary<string, int> Encodings { get; } = [];

    /// <summary>The reasons of the first files that cannot be rewritten.</summary>
    internal List<string> Problems { get; } = [];

    internal int Failed { get; private set; }

    internal int Skipped { get; private set; }

    internal int Edits { get; private set; }

    internal long GrowthBytes { get; private set; }

    /// <summary>The counts of each grain storage, by its directory.</summary>
    internal Dictionary<string, StorageCounts> Storages { get; } = [];

    /// <summary>Whether a file that was not encrypted is now to be encrypted.</summary>
    internal bool ReplacesPlaintext { get; private set; }

    /// <summary>Whether a grain state is to lose its compression because it is encrypted.</summary>
    internal bool EndsCompression { get; private set; }

    /// <summary>Returns the write that a file needs, or null.</summary>
    internal TreeEdit? Plan(SnapshotFile file)
    {
        // A fence is empty, and each new unique value rewrites it.
        if (OrleansFiles.IsFence(file.Path))
        {
            return null;
        }

        if (TreeFile.HasOwner(file) || !EncodableFiles.Contains(file.Path) || OrleansFiles.IsCleared(file.Path, file.Value.Span))
        {
            Skipped++;
            return null;
        }

        try
        {
            return Rewrite(file);
        }
        catch (ValueCodecException exception)
        {
            Fail(exception.Message);
            return null;
        }
    }

    private TreeEdit? Rewrite(SnapshotFile file)
    {
        string? key = ValueCodec.FindKeyId(file.Path, file.Value.Span);
        string encoding = Describe(key, file.Value);
        Encodings[encoding] = Encodings.GetValueOrDefault(encoding) + 1;
        StorageCounts? storage = FindStorage(file.Path);
        storage?.Add(encoding);
        ReadOnlyMemory<byte> value = file.Value.Memory;

        // A value that stays is decoded too, so that a damaged one is reported.
        ReadOnlyMemory<byte> plain = codec.Decode(file.Path, value);
        string remedy = "make the value smaller";
        if (targetKey is null && KeepsCompression)
        {
            value = codec.Decrypt(file.Path, value);
        }
        else if (targetKey is null)
        {
            value = codec.Encode(file.Path, plain, compress: false, encrypt: false);
        }
        else if (storage is not null && ValueCodec.IsCompressed(value.Span) && !KeepsCompression)
        {
            // Storages compress by default only while they do not encrypt, because the size of the result can reveal a secret.
            value = codec.Encode(file.Path, plain, compress: false, encrypt: true);
            remedy = $"a storage that encrypts does not compress by default, so make the state smaller, or {CompressionRemedy}";
            EndsCompression = true;
        }
        else if (key != targetKey)
        {
            value = codec.Encrypt(file.Path, value);
        }

        if (value.Span.SequenceEqual(file.Value.Span))
        {
            return null;
        }

        if (value.Length > bytesMax)
        {
            Fail($"{file.Path} would have {value.Length} bytes, but the cluster's limit is {bytesMax}; {remedy}");
            return null;
        }

        Edits++;
        GrowthBytes += value.Length - file.Value.Length;
        storage?.AddEdit();
        ReplacesPlaintext |= key is null && targetKey is not null;
        return new(file.Path, UnsafeByteOperations.UnsafeWrap(value), file.Revision) { Deadline = file.Lease };
    }

    private StorageCounts? FindStorage(string path)
    {
        if (OrleansFiles.FindStorage(path) is not { } directory)
        {
            return null;
        }

        if (!Storages.TryGetValue(directory, out StorageCounts? counts))
        {
            counts = new();
            Storages.Add(directory, counts);
        }

        return counts;
    }

    private string Describe(string? key, ByteString value)
    {
        if (key is null)
        {
            return ValueCodec.IsCompressed(value.Span) ? "compressed, not encrypted" : "not encrypted";
        }

        return key == targetKey ? $"key {key} (first key)" : $"key {key}";
    }

    private void Fail(string problem)
    {
        Failed++;
        if (Problems.Count < ProblemsMax)
        {
            Problems.Add(problem);
        }
    }
}

/// <summary>Counts the files of one grain storage in an <see cref="EncryptionPass"/>.</summary>
internal sealed class StorageCounts
{
    private readonly Dictionary<string, int> _encodings = [];
    private int _edits;

    internal void AddEdit() => _edits++;

    internal void Add(string encoding) => _encodings[encoding] = _encodings.GetValueOrDefault(encoding) + 1;

    internal string Describe(string action)
    {
        IEnumerable<string> counts = _encodings.Keys.Order(StringComparer.Ordinal).Select(name => $"{name}: {_encodings[name]}");
        return $"{action} {_edits} of {_encodings.Values.Sum()} files ({string.Join("; ", counts)})";
    }
}
