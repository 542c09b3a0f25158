using System.Globalization;
using Orleans.Doozer.Runtime;

namespace Orleans.Doozer.Server;

/// <summary>Warns that a disk is nearly full or not mounted. The node's status reports a disk that is already full.</summary>
internal static class DiskWarnings
{
    private const long WarningBytes = 1L << 30;
    private const int WarningDivisor = 8;

    // These match the space that the journal reserves (DiskReserve).
    private const long ReservedBytes = 32L << 20;
    private const int ReservedDivisor = 16;

    // These file systems hold no durable data.
    private static readonly string[] Diskless = ["swap", "tmpfs"];

    /// <summary>Returns a warning if the disk of the data directory is nearly full.</summary>
    /// <param name="name">The node's advertised address.</param>
    /// <param name="directory">The data directory, or null for an in-memory node.</param>
    public static IEnumerable<string> Of(string name, string? directory) =>
        DiskSpace.Capacity(directory) is { } room && Describe(name, room.Free, room.Total) is { } notice ? [notice] : [];

    /// <summary>Returns the warning, or null if the disk has enough space or is already full.</summary>
    internal static string? Describe(string name, long free, long total)
    {
        if (free >= Math.Min(WarningBytes, total / WarningDivisor) || free < Math.Min(ReservedBytes, total / ReservedDivisor))
        {
            return null;
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $"the disk of {name} has only {free >> 20} MiB left; free some space before it fills up");
    }

    /// <summary>
    /// Returns a warning if the directory's disk is not mounted, so that the path does not hold the node's data.
    /// </summary>
    /// <remarks>
    /// <see cref="DriveInfo"/> lists only mounted disks, and only the shipped systemd unit has <c>RequiresMountsFor=</c>.
    /// </remarks>
    public static IEnumerable<string> OfUnmounted(string? directory)
    {
        try
        {
            if (directory is null)
            {
                return [];
            }

            var missing = FindUnmounted(
                MountTable.Resolve(Path.GetFullPath(directory)),
                File.ReadAllText("/etc/fstab"),
                File.ReadAllText(MountTable.Current),
                path => MountTable.Resolve(path));
            return missing is var (disk, place)
                ? [$"the disk {disk} is not mounted at {place}, where the data directory '{directory}' belongs; "
                    + $"mount it ('mount {place}'), or add the option 'noauto' to its line in /etc/fstab to run without it"]
                : [];
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The mount tables are absent or unreadable, as on other operating systems, so no disk is known to be missing.
            return [];
        }
    }

    /// <summary>Finds the unmounted disk that a directory belongs on, and its mount point; null if there is none.</summary>
    /// <param name="directory">The directory's path, without symbolic links.</param>
    /// <param name="fstab">The text of <c>/etc/fstab</c>.</param>
    /// <param name="mountInfo">The text of <c>/proc/self/mountinfo</c>.</param>
    /// <param name="resolve">Resolves the symbolic links in a path.</param>
    internal static (string Disk, string Place)? FindUnmounted(
        string directory, string fstab, string mountInfo, Func<string, string> resolve)
    {
        var mounts = (from fields in MountTable.ReadRows(mountInfo)
                      let place = fields[4].TrimEnd('/')
                      where MountTable.IsBelow(directory, place)
                      orderby place.Length
                      let file = (fields[2], fields[^1], fields[3].TrimEnd('/') + directory[place.Length..])
                      select (place.Length, File: file)).ToList();

        // systemd bind-mounts a service's directory onto itself. Such a mount does not change the disk, so it is skipped.
        var depth = mounts.Where(mount => mount.File == mounts[^1].File).Select(mount => mount.Length).FirstOrDefault();
        return (from fields in MountTable.ReadRows(fstab)
                where fields.Length > 2 && fields[1].StartsWith('/') && fields[1] != fields[0] && !Diskless.Contains(fields[2])
                let options = fields.ElementAtOrDefault(3)?.Split(',') ?? []
                where !options.Contains("noauto") || options.Contains("x-systemd.automount")
                let place = resolve(fields[1]).TrimEnd('/')
                where place.Length > depth && MountTable.IsBelow(directory, place)
                select ((string, string)?)(fields[0], fields[1])).FirstOrDefault();
    }
}
