extern alias doozerd;

using System.Text;
using doozerd::Doozer.Silo;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>The routes that copy a file to another cluster.</summary>
internal static class Copies
{
    private const string Store = "default";

    public static async Task RestoreAsync(Cell cell)
    {
        using var scratch = new ScratchDirectory();
        await cell.RunAsync("backup", scratch.Below("backup"));
        var settings = ReadSettings(scratch, "restore", scratch.Below("backup"), "--all-stopped");
        await Restoration.RunAsync(settings.Restore!, settings, input: null, NullLoggerFactory.Instance, default);
        cell.Copy = ReadStore(settings);
    }

    /// <summary>Runs the part of a recovery that follows the reading of the survivors.</summary>
    public static async Task RecoverAsync(Cell cell)
    {
        using var scratch = new ScratchDirectory();
        var settings = ReadSettings(scratch);
        var replaced = new ReplacedCluster("old", Register: null, "before-recovery.db", IsDamaged: false);
        var stores = new Dictionary<string, StoreView> { [Store] = cell.Current };

        // A recovery moves the survivor's journal aside, so there must be one.
        await new SuccessorCluster(settings, replaced: null, NullLoggerFactory.Instance).CreateAsync(stores, default);
        await new SuccessorCluster(settings, replaced, NullLoggerFactory.Instance).CreateAsync(stores, default);
        cell.Copy = ReadStore(settings);
    }

    public static Task DumpBackupAsync(Cell cell) => DumpBackupAsync(cell, cell.Glob);

    public static async Task DumpBackupAsync(Cell cell, string glob)
    {
        using var scratch = new ScratchDirectory();
        using var output = new MemoryStream();
        await cell.RunAsync("backup", scratch.Below("backup"));
        try
        {
            await OfflineDump.PrintBackupAsync(
                scratch.Below("backup"), glob, store: null, output, line => cell.Messages.AppendLine(line), default);
        }
        catch (SettingsException exception)
        {
            // No file matches, which the empty copy shows.
            cell.Messages.AppendLine(exception.Message);
        }

        await WriteAsync(cell, Encoding.UTF8.GetString(output.ToArray()), "load");
    }

    public static Task DumpAsync(Cell cell) => DumpAsync(cell, cell.Glob);

    public static async Task DumpAsync(Cell cell, string glob) => await WriteAsync(cell, await cell.RunAsync("dump", glob), "load");

    public static async Task ExportAsync(Cell cell)
    {
        foreach (var directory in cell.Directories)
        {
            await WriteAsync(cell, await cell.RunAsync("export", directory), "import", "-", "--prefix", directory);
        }
    }

    private static async Task WriteAsync(Cell cell, string text, params string[] command)
    {
        if (text.Length > 0)
        {
            await cell.PipeAsync(cell.Clusters.Target, text, command);
        }

        cell.Copy = cell.Clusters.Target.Node(0).Store.Current;
    }

    private static SiloSettings ReadSettings(ScratchDirectory scratch, params string[] command)
    {
        string[] arguments = [.. command, "-l", $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}", "-d", scratch.Below("data")];
        return SiloCommandLine.Read(SiloCommandLine.Create().Parse(arguments), TestSettings.Of());
    }

    private static StoreView ReadStore(SiloSettings settings)
    {
        using var data = DataDirectory.OpenForReading(settings.DataDirectory!);
        return StoppedNodeData.Read([new StoppedJournal(data)], Store, acceptsPrefix: false).View;
    }
}
