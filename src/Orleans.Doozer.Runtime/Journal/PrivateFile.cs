namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Restricts files to the node's user, whatever their directory allows, because the store may hold secrets. SQLite gives
/// its WAL the permissions of the database. Symbolic links are never followed, because another user could plant one to make root
/// write to its target.</summary>
internal static class PrivateFile
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Opens or creates a file for writing, by default exclusively.</summary>
    /// <exception cref="JournalException">The path is a symbolic link. Nothing was written.</exception>
    public static FileStream Open(string path, FileShare share = FileShare.None)
    {
        RequireNoLink(path);
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate,
            Access = FileAccess.ReadWrite,
            Share = share,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = Owner;
        }

        return new FileStream(path, options);
    }

    /// <summary>Creates a file if it does not exist, and makes it private to its owner.</summary>
    /// <exception cref="JournalException">The path is a symbolic link. Nothing was written.</exception>
    public static void EnsureCreated(string path)
    {
        RestrictIfExists(path);
        if (!File.Exists(path))
        {
            Open(path).Dispose();
        }
    }

    /// <summary>Makes a file private to its owner if it exists and is world-readable or world-writable.</summary>
    /// <exception cref="JournalException">The path is a symbolic link. Nothing was written.</exception>
    public static void RestrictIfExists(string path)
    {
        RequireNoLink(path);
        if (File.Exists(path) && !OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & Others) != 0)
        {
            // An earlier version created the file. Group access alone is left as it is, because it may be deliberate, as it is in
            // Kubernetes.
            File.SetUnixFileMode(path, Owner);
        }
    }

    /// <exception cref="JournalException">The path is a symbolic link.</exception>
    public static void RequireNoLink(string path)
    {
        if (new FileInfo(path).LinkTarget is not null)
        {
            throw new JournalException(
                $"'{path}' is a link to another file. The node did not write to it, because another user may have created it. "
                + "Delete the link unless you need its target.");
        }
    }
}
