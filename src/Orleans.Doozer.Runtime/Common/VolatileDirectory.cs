namespace Orleans.Doozer.Runtime;

/// <summary>Warns of a data directory that will not outlive its container or a reboot.</summary>
internal static class VolatileDirectory
{
    /// <summary>Returns the warning, or null if the node is in memory or its directory is not known to be volatile.</summary>
    public static string? FindWarning(string? directory)
    {
        if (directory is null || !OperatingSystem.IsLinux())
        {
            return null;
        }

        try
        {
            var path = Path.GetFullPath(directory);
            return Describe(path, new DriveInfo(path).DriveFormat);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // A sandbox may hide the file system's type, and this check must not prevent a start.
            return null;
        }
    }

    /// <summary>Returns the warning for a directory on a type of file system, or null if that type keeps its files.</summary>
    internal static string? Describe(string directory, string fileSystem) => fileSystem switch
    {
        "overlay" or "overlayfs" or "fuse.fuse-overlayfs" or "aufs" =>
            $"the data directory '{directory}' will be lost with its container, because it is on the container's own file system "
            + $"({fileSystem}). Mount a persistent volume there",
        "tmpfs" or "ramfs" or "devtmpfs" =>
            $"the data directory '{directory}' will be lost at a reboot or with its container, because it is in memory "
            + $"({fileSystem}). Use a directory on a persistent disk",
        _ => null,
    };
}
