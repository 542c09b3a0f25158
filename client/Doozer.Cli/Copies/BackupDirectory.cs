using System.Globalization;
using System.Text.RegularExpressions;
using Orleans.Doozer.Operations.Backups;

namespace Doozer.Cli.Copies;

/// <summary>Names and rotates the dated files of <c>doozer backup --keep</c>. Several stores may share a directory.</summary>
internal static partial class BackupDirectory
{
    /// <summary>Returns an unused path for a backup. The names sort by time; if one is taken, the next second is used.</summary>
    internal static string NameIn(string directory, DateTimeOffset now, IReadOnlyList<string> stores)
    {
        string suffix = stores is [not BackupArchive.PlainStore and var store] ? $"-{Uri.EscapeDataString(store)}" : "";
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

    /// <summary>Deletes the oldest backups of the same stores beside a new one, so that a number remains.</summary>
    /// <remarks>The new backup always remains, even if a wrong clock gave it the oldest name.</remarks>
    internal static void DeleteOlder(string newest, IReadOnlyList<string> stores, int keep, CliConsole console)
    {
        var file = new FileInfo(newest);
        string suffix = DatedName().Match(file.Name).Groups["store"].Value;
        IEnumerable<FileInfo> others = file.Directory!.EnumerateFiles()
            .Where(other => other.Name != file.Name && IsInSeries(other));
        foreach (FileInfo old in others.OrderByDescending(other => other.Name, StringComparer.Ordinal).Skip(keep - 1))
        {
            old.Delete();
        }

        bool IsInSeries(FileInfo other)
        {
            Match name = DatedName().Match(other.Name);
            if (!name.Success || (name.Groups["store"] is { Success: true } store && store.Value != suffix))
            {
                return false;
            }

            // The content decides, because --all and earlier versions put no store in the name.
            HashSet<string>? saved = BackupTarget.TryReadStores(other.FullName);
            if (saved is null)
            {
                console.WriteWarning($"{other.FullName} cannot be read, so it is not rotated; check it, or delete it");
            }

            return saved is not null && saved.SetEquals(stores);
        }
    }

    [GeneratedRegex(@"^doozer-[0-9]{8}-[0-9]{6}(?<store>-.+)?\.backup$")]
    private static partial Regex DatedName();
}
