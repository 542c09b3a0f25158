using System.Globalization;
using Orleans.Doozer;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Backups;

namespace Doozer.Silo;

/// <summary>Reads a backup file.</summary>
internal static class BackupReader
{
    /// <summary>Reads and verifies all stores.</summary>
    /// <exception cref="SettingsException">The file is unreadable or incomplete.</exception>
    public static Dictionary<string, StoreView> Read(string file)
    {
        try
        {
            using var stream = File.OpenRead(file);
            return BackupArchive.Read(
                stream, store => SnapshotCodec.Decode(stream.CanSeek ? ReadChunks(store) : ReadPipe(store, file)).View);
        }
        catch (Exception exception) when (exception is InvariantViolationException or InvalidDataException)
        {
            throw new SettingsException(
                $"'{file}' is not a complete backup, and nothing has changed; use another one: "
                + $"{exception.Message.TrimEnd('.')}. A backup is what 'doozer backup' writes; "
                + "to load the output of 'doozer dump' into a running cluster, use 'doozer load'");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException || file.Length == 0)
        {
            throw new SettingsException($"the backup cannot be read: {exception.Message}");
        }
    }

    /// <summary>Verifies a backup, and returns one line for each store, with the files that a restore would keep.</summary>
    /// <exception cref="SettingsException">The file is unreadable or incomplete.</exception>
    public static string Verify(string file) => string.Concat(
        from store in Read(file)
        let files = OfflineDump.FilesOf(store.Value, Glob.Everything).Count()
        select string.Create(
            CultureInfo.InvariantCulture, $"store {store.Key}: {files} files at revision {store.Value.Revision}\n"));

    // An archive's directory is at its end, so only a plain backup can be read in order.
    private static IEnumerable<byte[]> ReadPipe(Stream pipe, string file)
    {
        foreach (var (index, chunk) in ReadChunks(pipe).Index())
        {
            if (index == 0 && BackupArchive.HasSignature(chunk))
            {
                throw new SettingsException($"'{file}' cannot be read, and nothing has changed: it is a pipe, and an archive "
                    + "of stores must be a file. Save it to a file, and give that file's path");
            }

            yield return chunk;
        }
    }

    private static IEnumerable<byte[]> ReadChunks(Stream stream)
    {
        while (true)
        {
            var chunk = new byte[Backup.ChunkBytes];
            var length = stream.ReadAtLeast(chunk, chunk.Length, throwOnEndOfStream: false);
            if (length == 0)
            {
                yield break;
            }

            yield return chunk[..length];
        }
    }
}
