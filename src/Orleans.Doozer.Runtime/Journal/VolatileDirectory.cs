using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime;

/// <summary>Recognizes a data directory that will not outlive its container, its pod or a reboot.</summary>
internal static class VolatileDirectory
{
    /// <summary>
    /// Returns why a deployed node must not create its journal in a directory, or null. An existing journal is always opened,
    /// because its data could not be backed up otherwise.
    /// </summary>
    /// <param name="directory">The data directory, or null for an in-memory node.</param>
    /// <param name="optOut">How the host declares its data temporary.</param>
    public static string? FindRefusal(string? directory, string optOut)
    {
        if (directory is null || FindWarning(directory) is not { } problem || JournalFile.HasAnyPart(directory))
        {
            return null;
        }

        return $"{problem}. If the data may be lost, as in a test, {optOut}";
    }

    /// <summary>Returns the problem and its remedy, or null if the directory is not known to be volatile.</summary>
    public static string? FindWarning(string directory)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        try
        {
            var path = Path.GetFullPath(directory);
            var mount = MountTable.Find(MountTable.Resolve(path), File.ReadAllText(MountTable.Current));
            return mount is null ? null : Describe(path, mount);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // A sandbox may hide the mounts, which is no evidence against the directory.
            return null;
        }
    }

    /// <summary>Returns the problem of a directory on a mount, or null if that mount keeps its files.</summary>
    internal static string? Describe(string directory, Mount mount)
    {
        var loss = $"the data directory '{directory}' will be lost";
        if (mount.Root.Contains("/volumes/kubernetes.io~empty-dir/", StringComparison.Ordinal))
        {
            return $"{loss} with its pod, because it is in an emptyDir. Mount a PersistentVolumeClaim there";
        }

        // For an image's VOLUME instruction, containerd mounts a directory that it deletes with the container.
        if (mount.IsContainerRoot
            || mount.Type is "overlay" or "overlayfs" or "fuse.fuse-overlayfs" or "fuse-overlayfs" or "aufs"
            || mount.Root.Contains("/io.containerd.grpc.v1.cri/containers/", StringComparison.Ordinal))
        {
            return $"{loss} with its container, because it is on the container's own file system ({mount.Type}). "
                + "Mount a persistent volume there";
        }

        if (mount.Type is "tmpfs" or "ramfs" or "devtmpfs")
        {
            return $"{loss} at a reboot or with its container, because it is in memory ({mount.Type}). "
                + "Use a directory on a persistent disk";
        }

        return null;
    }
}
