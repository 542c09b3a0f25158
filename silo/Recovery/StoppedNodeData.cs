using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Operations.Dump;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;

namespace Doozer.Silo;

/// <summary>The data of a stopped node. Even after its cluster was superseded, it may hold the only copy of a file.</summary>
internal static class StoppedNodeData
{
    /// <summary>Prints the files in the format that 'doozer load' reads.</summary>
    /// <exception cref="SettingsException">The directory has no data, or a running node uses it.</exception>
    public static async Task PrintAsync(string? directory, Stream output, CancellationToken cancellationToken)
    {
        if (directory is null || !JournalFile.Exists(directory))
        {
            throw new SettingsException($"--dump: no node has stored anything in '{Path.GetFullPath(directory ?? ".")}'; "
                + "give the data directory of the node with -d");
        }

        try
        {
            DirectoryLock.Acquire(directory).Dispose();
        }
        catch (JournalException exception)
        {
            throw new SettingsException($"--dump: {exception.Message} While a node runs, 'doozer dump' prints its files.");
        }

        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = directory });
        var (store, _) = await Recovery.ReadAsync(identity, NullLoggerFactory.Instance)
            ?? throw new SettingsException(
                $"--dump: the node in '{Path.GetFullPath(directory)}' has not received any data from its cluster yet");
        var text = new OutputWriter(output);
        var files = store.Walk(Glob.Everything)
            .Where(file => !ControlFiles.Contains(file.Path) && store.LeaseOf(file.Path).IsNone);
        foreach (var file in files)
        {
            DumpFormat.Write(text, file.Path, file.Value.Span);
            await text.FlushIfLargeAsync(cancellationToken);
        }

        await text.FlushAsync(cancellationToken);
    }
}
