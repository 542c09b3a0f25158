namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Files for the node's own user alone, whatever its directory allows: the store may hold secrets. SQLite gives its log the rights of its
/// database. A link is never followed: somebody else may have put it there, to have root write to the file behind it.</summary>
internal static class PrivateFile
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Opens a file for this process alone, or makes it.</summary>
    /// <exception cref="JournalException">It is a link; nothing was written.</exception>
    public static FileStream Open(string path)
    {
        RequireNoLink(path);
        var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = FileShare.None, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = Owner;
        }

        return new FileStream(path, options);
    }

    /// <summary>Makes a file unless it is there, and takes it from all others.</summary>
    /// <exception cref="JournalException">It is a link; nothing was written.</exception>
    public static void Require(string path)
    {
        RequireIfThere(path);
        if (!File.Exists(path))
        {
            Open(path).Dispose();
        }
    }

    /// <summary>Takes a file from all others, if there is one.</summary>
    /// <exception cref="JournalException">It is a link; nothing was written.</exception>
    public static void RequireIfThere(string path)
    {
        RequireNoLink(path);
        if (File.Exists(path) && !OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & Others) != 0)
        {
            // Made by an earlier version. A group may have been given the file on purpose, by Kubernetes for instance.
            File.SetUnixFileMode(path, Owner);
        }
    }

    private static void RequireNoLink(string path)
    {
        if (new FileInfo(path).LinkTarget is not null)
        {
            throw new JournalException(
                $"'{path}' is a link to another file. The node did not write to it, because another user may have created it. "
                + "Delete the link unless you need its target.");
        }
    }
}
