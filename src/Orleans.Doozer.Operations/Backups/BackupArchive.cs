using System.IO.Compression;

namespace Orleans.Doozer.Operations.Backups;

/// <summary>
/// The backup of named stores: an uncompressed ZIP archive with one entry, <c>NAME.backup</c>, for each store. An entry has the
/// format of a plain backup, which is the concatenated chunks of a snapshot and belongs to the store <c>default</c>.
/// </summary>
internal static class BackupArchive
{
    /// <summary>The store to which a plain backup belongs.</summary>
    public const string PlainStore = "default";

    private const string Extension = ".backup";

    // The mode of a regular file that only its owner may read and write, because a store may contain passwords.
    private const int PrivateFileAttributes = 0b1000_000_110_000_000 << 16;

    private static ReadOnlySpan<byte> Signature => "PK\u0003\u0004"u8;

    /// <summary>Writes an archive. It holds one chunk in memory at a time.</summary>
    /// <param name="stores">The names of the stores.</param>
    /// <param name="readChunks">Streams the snapshot of a store.</param>
    /// <param name="writeAsync">Writes the next bytes. After a failure, the output lacks the archive's directory.</param>
    public static async Task WriteAsync(
        IEnumerable<string> stores, Func<string, IAsyncEnumerable<ReadOnlyMemory<byte>>> readChunks,
        Func<ReadOnlyMemory<byte>, Task> writeAsync)
    {
        // ZipArchive writes synchronously, which a response stream forbids, so it writes into a buffer.
        using var buffer = new ForwardOnlyBuffer();
        using (var archive = new ZipArchive(buffer, ZipArchiveMode.Create, leaveOpen: true))
        {
            foreach (string store in stores)
            {
                ZipArchiveEntry entry = archive.CreateEntry(store + Extension, CompressionLevel.NoCompression);
                entry.ExternalAttributes = PrivateFileAttributes;
                using Stream content = entry.Open();
                await foreach (ReadOnlyMemory<byte> chunk in readChunks(store).ConfigureAwait(false))
                {
                    content.Write(chunk.Span);
                    await buffer.DrainAsync(writeAsync).ConfigureAwait(false);
                }
            }
        }

        await buffer.DrainAsync(writeAsync).ConfigureAwait(false);
    }

    /// <summary>Reads each store of an archive, or the one store of a plain backup.</summary>
    /// <param name="backup">The backup. An archive must be seekable.</param>
    /// <param name="read">Reads the snapshot of one store, given its name and its length, which is 0 in a pipe.</param>
    /// <exception cref="InvalidDataException">The archive is truncated, or is not a backup.</exception>
    public static Dictionary<string, T> Read<T>(Stream backup, Func<string, Stream, long, T> read)
    {
        if (!IsArchive(backup))
        {
            return new(StringComparer.Ordinal) { [PlainStore] = read(PlainStore, backup, backup.CanSeek ? backup.Length : 0) };
        }

        var stores = new Dictionary<string, T>(StringComparer.Ordinal);
        using var archive = new ZipArchive(backup, ZipArchiveMode.Read, leaveOpen: true);
        foreach (ZipArchiveEntry entry in archive.Entries)
        {
            string store = StoreOf(entry.FullName);
            using Stream content = entry.Open();
            if (!stores.TryAdd(store, read(store, content, entry.Length)))
            {
                throw new InvalidDataException($"the archive contains the store '{store}' twice");
            }
        }

        return stores.Count > 0 ? stores : throw new InvalidDataException("the archive contains no store");
    }

    /// <summary>Determines whether the first bytes of a backup are those of an archive.</summary>
    public static bool HasSignature(ReadOnlySpan<byte> start) => start.StartsWith(Signature);

    private static string StoreOf(string entry)
    {
        string store = entry.EndsWith(Extension, StringComparison.Ordinal) ? entry[..^Extension.Length] : "";
        bool isName = store.Length > 0 && !store.Contains('/', StringComparison.Ordinal) && DoozerPath.IsValid("/" + store);
        return isName ? store : throw new InvalidDataException($"the archive has an entry that is not named STORE{Extension}");
    }

    private static bool IsArchive(Stream backup)
    {
        if (!backup.CanSeek)
        {
            return false;
        }

        Span<byte> start = stackalloc byte[Signature.Length];
        int length = backup.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        backup.Position -= length;
        return HasSignature(start);
    }

    /// <summary>A buffer that keeps <see cref="ZipArchive"/> from seeking back to bytes that have been passed on.</summary>
    private sealed class ForwardOnlyBuffer : MemoryStream
    {
        public override bool CanSeek => false;

        public async Task DrainAsync(Func<ReadOnlyMemory<byte>, Task> writeAsync)
        {
            await writeAsync(GetBuffer().AsMemory(0, (int)Length)).ConfigureAwait(false);
            SetLength(0);
        }
    }
}
