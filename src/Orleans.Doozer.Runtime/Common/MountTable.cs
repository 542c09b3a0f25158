using System.Text.RegularExpressions;

namespace Orleans.Doozer.Runtime;

/// <summary>A row of <c>/proc/self/mountinfo</c>.</summary>
/// <param name="Id">The mount's ID.</param>
/// <param name="Parent">The ID of the mount on which this one is mounted.</param>
/// <param name="Root">The mounted directory, as a path within its file system.</param>
/// <param name="Place">The mount point, without a trailing slash.</param>
/// <param name="Type">The type of the file system.</param>
internal sealed record Mount(string Id, string Parent, string Root, string Place, string Type)
{
    /// <summary>Gets whether this is the root file system of a container, whose type depends on the storage driver.</summary>
    public bool IsContainerRoot { get; init; }
}

/// <summary>Reads Linux' mount tables. <see cref="DriveInfo"/> does not find a mount point whose path has a space.</summary>
internal static partial class MountTable
{
    public const string Current = "/proc/self/mountinfo";

    /// <summary>Finds the mount that holds a directory, or returns null if the table has none.</summary>
    /// <param name="directory">The directory's path, without symbolic links.</param>
    /// <param name="mountInfo">The text of <see cref="Current"/>.</param>
    public static Mount? Find(string directory, string mountInfo)
    {
        var mounts = (from fields in ReadRows(mountInfo)
                      let type = fields.SkipWhile(field => field != "-").ElementAtOrDefault(1)
                      where type is not null
                      select new Mount(fields[0], fields[1], fields[3], fields[4].TrimEnd('/'), type)).ToList();
        var above = mounts.Where(mount => IsBelow(directory, mount.Place)).OrderBy(mount => mount.Place.Length).ToList();

        // A mount hides those that were made at or below its place before, so the longest match may be invisible.
        var visible = above.Find(mount => mount.Parent == mount.Id || !mounts.Exists(other => other.Id == mount.Parent));
        while (visible is not null && above.Remove(visible) && above.Find(mount => mount.Parent == visible.Id) is { } next)
        {
            visible = next;
        }

        if (visible is { Place: "" } && mounts.Exists(IsFromContainerRuntime))
        {
            return visible with { IsContainerRoot = true };
        }

        return visible;
    }

    public static bool IsBelow(string path, string place) => $"{path}/".StartsWith($"{place}/", StringComparison.Ordinal);

    /// <summary>Splits <see cref="Current"/> or <c>/etc/fstab</c> into rows of decoded fields.</summary>
    public static IEnumerable<string[]> ReadRows(string table) =>
        from line in table.Split('\n')
        let fields = line.Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries)
        where fields.Length > 0 && !fields[0].StartsWith('#')
        select Array.ConvertAll(fields, Unescape);

    /// <summary>Resolves the symbolic links in a full path, which need not exist.</summary>
    /// <param name="path">The path.</param>
    /// <param name="links">The number of links beyond which the path is a cycle, as in the operating system.</param>
    public static string Resolve(string path, int links = 40)
    {
        if (Path.GetDirectoryName(path) is not { } parent)
        {
            return path;
        }

        var above = Resolve(parent, links);
        var place = Path.Combine(above, Path.GetFileName(path));
        return links > 0 && new FileInfo(place).LinkTarget is { } target
            ? Resolve(Path.GetFullPath(target, above), links - 1)
            : place;
    }

    // Docker, Podman and the kubelet mount these files into a container. /.dockerenv is no evidence: Kubernetes lacks it, and
    // a virtual machine that was built from an image keeps it.
    private static bool IsFromContainerRuntime(Mount mount) => mount.Place is "/etc/hosts" or "/run/.containerenv";

    private static string Unescape(string field) =>
        Escape().Replace(field, match => $"{(char)Convert.ToInt32(match.Value[1..], 8)}");

    [GeneratedRegex(@"\\[0-7]{3}")]
    private static partial Regex Escape();
}
