using System.Globalization;
using Orleans.Doozer;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Backups;

namespace Doozer.Silo;

/// <summary>Reads a backup file.</summary>
internal static class BackupReader
{
    /// <summary>Reads and verifies all stores, which must fit in memory together.</summary>
    /// <exception cref="SettingsException">The file is unreadable, incomplete or too large.</exception>
    public static Dictionary<string, StoreView> Read(string file) => Read(file, static (_, view) => view, keepsAll: true);

    /// <summary>Reads and verifies one store at a time, and keeps only what <paramref name="select"/> returns for it.</summary>
    /// <exception cref="SettingsException">The file is unreadable, incomplete or too large.</exception>
    public static Dictionary<string, T> Scan<T>(string file, Func<string, StoreView, T> select) =>
        Read(file, select, keepsAll: false);

    /// <summary>Verifies a backup, and returns one line for each store, with the files that a restore would keep.</summary>
    /// <exception cref="SettingsException">The file is unreadable, incomplete or too large.</exception>
    public static string Verify(string file) => string.Concat(Scan(file, Describe).Values);

    private static string Describe(string store, StoreView view) => string.Create(
        CultureInfo.InvariantCulture,
        $"store {store}: {SuccessorCluster.FindKept(view).Count()} files at revision {view.Revision}\n");

    private static Dictionary<string, T> Read<T>(string file, Func<string, StoreView, T> select, bool keepsAll)
    {
        try
        {
            using var stream = File.OpenRead(file);
            long keptBytes = 0;
            return BackupArchive.Read(stream, (store, snapshot, length) =>
            {
                var chunks = stream.CanSeek ? ReadChunks(snapshot) : ReadPipe(snapshot, file);
                var view = SnapshotCodec.Decode(WithinMemory(chunks, length, keptBytes, file)).View;
                keptBytes += keepsAll ? length : 0;
                return select(store, view);
            });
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

    /// <summary>
    /// Stops a snapshot that is larger than the memory. An archive declares the expanded length of each entry and yields no
    /// more, so only a pipe must be counted. The first chunk passes, so that a file of another kind is reported as such.
    /// </summary>
    private static IEnumerable<byte[]> WithinMemory(IEnumerable<byte[]> chunks, long length, long keptBytes, string file)
    {
        var memory = ProcessLimits.Memory;
        long readBytes = 0;
        foreach (var chunk in chunks)
        {
            yield return chunk;
            readBytes += chunk.Length;
            var neededBytes = keptBytes + Math.Max(length, readBytes);
            if (neededBytes > memory)
            {
                throw new SettingsException(
                    $"'{file}' cannot be read, and nothing has changed: it expands to at least {neededBytes >> 20} MiB, but this "
                    + $"process may use {memory >> 20} MiB of memory. Give it as much memory as a node of the backup's cluster");
            }
        }
    }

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
