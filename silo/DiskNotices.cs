using System.Globalization;
using System.Text.RegularExpressions;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Doozer.Silo;

/// <summary>Says that a disk will soon be full, or is not mounted, while there is still time. That it is full, the node's state says.</summary>
internal static partial class DiskNotices
{
    private const long MostBytes = 1L << 30;
    private const int Share = 8;

    // As much is held back by the journal (DiskRoom).
    private const long HeldBytes = 32L << 20;
    private const int HeldShare = 16;

    // They hold nothing that a node has stored.
    private static readonly string[] Diskless = ["swap", "tmpfs"];

    /// <param name="name">What others call the node.</param>
    /// <param name="directory">Where its data is; null for nowhere.</param>
    public static IEnumerable<string> Of(string name, string? directory) =>
        DiskSpace.Room(directory) is { } room && Describe(name, room.Free, room.Total) is { } notice ? [notice] : [];

    /// <summary>Null while there is room.</summary>
    internal static string? Describe(string name, long free, long total) =>
        free >= Math.Min(MostBytes, total / Share) || free < Math.Min(HeldBytes, total / HeldShare) ? null : string.Create(
            CultureInfo.InvariantCulture, $"the disk of {name} has only {free >> 20} MiB left; free some space before it fills up");

    /// <summary>A sentence if a directory belongs on a disk that is not mounted: what is there now is not the node's data.</summary>
    public static IEnumerable<string> OfMissing(string? directory)
    {
        try
        {
            return directory is not null
                && FindMissing(Resolve(Path.GetFullPath(directory)), File.ReadAllText("/etc/fstab"), File.ReadAllText("/proc/self/mountinfo"), path => Resolve(path)) is var (disk, place)
                ? [$"the disk {disk} is not mounted at {place}, where the data directory '{directory}' belongs; mount it ('mount {place}'), "
                    + "or add the option 'noauto' to its line in /etc/fstab to run without it"]
                : [];
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Another system, or one that does not tell: then nothing is known to be missing.
            return [];
        }
    }

    /// <summary>The disk that a directory belongs on and that is not mounted, and where it should be; null for none.</summary>
    /// <param name="directory">Its path, without symbolic links.</param>
    /// <param name="wanted">The text of <c>/etc/fstab</c>.</param>
    /// <param name="mounted">The text of <c>/proc/self/mountinfo</c>.</param>
    /// <param name="resolve">Gives a path without its symbolic links.</param>
    internal static (string Disk, string Place)? FindMissing(string directory, string wanted, string mounted, Func<string, string> resolve)
    {
        var mounts = (from fields in ReadRows(mounted)
                      let place = fields[4].TrimEnd('/')
                      where IsBelow(directory, place)
                      orderby place.Length
                      select (place.Length, File: (fields[2], fields[^1], fields[3].TrimEnd('/') + directory[place.Length..]))).ToList();

        // systemd mounts a service's directory onto itself: it still lies where it would without that.
        var depth = mounts.Where(mount => mount.File == mounts[^1].File).Select(mount => mount.Length).FirstOrDefault();
        return (from fields in ReadRows(wanted)
                where fields.Length > 2 && fields[1].StartsWith('/') && fields[1] != fields[0] && !Diskless.Contains(fields[2])
                let options = fields.ElementAtOrDefault(3)?.Split(',') ?? []
                where !options.Contains("noauto") || options.Contains("x-systemd.automount")
                let place = resolve(fields[1]).TrimEnd('/')
                where place.Length > depth && IsBelow(directory, place)
                select ((string, string)?)(fields[0], fields[1])).FirstOrDefault();
    }

    private static bool IsBelow(string path, string place) => $"{path}/".StartsWith($"{place}/", StringComparison.Ordinal);

    private static IEnumerable<string[]> ReadRows(string table) =>
        from line in table.Split('\n')
        let fields = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
        where fields.Length > 0 && !fields[0].StartsWith('#')
        select Array.ConvertAll(fields, field => Escape().Replace(field, match => $"{(char)Convert.ToInt32(match.Value[1..], 8)}"));

    // The directory may not exist yet. More links than that are a circle, which the system refuses too.
    private static string Resolve(string path, int links = 40)
    {
        if (Path.GetDirectoryName(path) is not { } parent)
        {
            return path;
        }

        var (above, name) = (Resolve(parent, links), Path.GetFileName(path));
        var place = Path.Combine(above, name);
        return links > 0 && new FileInfo(place).LinkTarget is { } target ? Resolve(Path.GetFullPath(target, above), links - 1) : place;
    }

    [GeneratedRegex(@"\\[0-7]{3}")]
    private static partial Regex Escape();
}
