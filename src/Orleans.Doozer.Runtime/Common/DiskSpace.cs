using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime;

/// <summary>Measures the size of a node's data directory and the free space on its disk.</summary>
internal static class DiskSpace
{
    /// <summary>Adds both figures to a status, unless the node is in memory.</summary>
    public static NodeStatus AddTo(NodeStatus status, string? directory) =>
        DataBytes(directory) is { } bytes ? status with { DataBytes = bytes, FreeBytes = FreeBytes(directory) } : status;

    /// <summary>Returns the size of the data, or null if the node is in memory or the size cannot be read.</summary>
    public static long? DataBytes(string? directory)
    {
        try
        {
            return directory is null ? null : new DirectoryInfo(directory).EnumerateFiles().Sum(file => file.Length);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // A journal file was deleted during the enumeration, or the disk cannot be read.
            return null;
        }
    }

    /// <summary>Returns the free space, or null if the node is in memory or the disk cannot be queried.</summary>
    public static long? FreeBytes(string? directory) => Capacity(directory)?.Free;

    /// <summary>Returns the free and total space, or null if the node is in memory or the disk cannot be queried.</summary>
    public static (long Free, long Total)? Capacity(string? directory)
    {
        if (directory is null)
        {
            return null;
        }

        try
        {
            // Windows accepts only a path with a drive letter, so it throws ArgumentException for a network share.
            var disk = new DriveInfo(Path.GetFullPath(directory));
            return (disk.AvailableFreeSpace, disk.TotalSize);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
