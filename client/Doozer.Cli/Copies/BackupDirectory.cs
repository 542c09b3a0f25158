using System.Globalization;
using System.Text.RegularExpressions;
using Orleans.Doozer.Operations.Backups;

namespace Doozer.Cli.Copies;

/// <summary>Names and rotates the dated files of <c>doozer backup --keep</c>. Several stores may share a directory.</summary>
internal static partial class BackupDirectory
{
    /// <summary>Returns an unused path for a backup. The names sort by time; if one is taken, the next second is used.</summary>
    internal static string NameIn(string directory, DateTimeOffset now, IEnumerable<string> stores)
    {
        string suffix = stores.ToList() is [not BackupArchive.PlainStore and var store] ? $"-{Uri.EscapeDataString(store)}" : "";
        for (DateTime time = now.UtcDateTime; ; time = time.AddSeconds(1))
        {
            string name = string.Create(CultureInfo.InvariantCulture, $"doozer-{time:yyyyMMdd-HHmmss}{suffix}.backup");
            string path = Path.Combine(directory, name);
            if (!Path.Exists(path))
            {
                return path;
            }
        }
    }

    /// <summary>Deletes the oldest backups of the same cluster and stores beside a new one, so that a number remains.</summary>
    /// <remarks>The new backup always remains, even if a wrong clock gave it the oldest name.</remarks>
    internal static void DeleteOlder(string newest, BackupContents contents, int keep, CliConsole console)
    {
        List<FileInfo> series = [];
        List<FileInfo> foreign = [];
        foreach (FileInfo other in FindSimilarNames(new FileInfo(newest)))
        {
            // The content decides, because a name has no cluster, and not always a store.
            if (BackupContents.TryRead(other.FullName) is not { } saved)
            {
                console.WriteWarning($"{other.FullName} cannot be read, so it is not rotated; check it, or delete it");
            }
            else if (!contents.HasClusterOf(saved))
            {
                foreign.Add(other);
            }
            else if (saved.Stores.SetEquals(contents.Stores))
            {
                series.Add(other);
            }
        }

        foreach (FileInfo old in series.Skip(keep - 1))
        {
            old.Delete();
        }

        if (foreign.Count > 0)
        {
            console.WriteWarning($"backups of another or an unknown cluster are not rotated ({foreign.Count}, up to "
                + $"{foreign[0].Name}); check that this cluster has your data, and then delete those that you do not need");
        }
    }

    /// <summary>Returns the other dated files of a directory whose names have no other store, newest first.</summary>
    private static IEnumerable<FileInfo> FindSimilarNames(FileInfo file)
    {
        string suffix = DatedName().Match(file.Name).Groups["store"].Value;
        return file.Directory!.EnumerateFiles()
            .Where(other => other.Name != file.Name && IsSimilar(DatedName().Match(other.Name)))
            .OrderByDescending(other => other.Name, StringComparer.Ordinal);

        bool IsSimilar(Match name) => name.Success && (!name.Groups["store"].Success || name.Groups["store"].Value == suffix);
    }

    [GeneratedRegex(@"^doozer-[0-9]{8}-[0-9]{6}(?<store>-.+)?\.backup$")]
    private static partial Regex DatedName();
}
