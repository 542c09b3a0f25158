using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// Writes a file atomically and durably. The content goes to a temporary file, which gets the final name only after a checked
/// sync. An existing file is kept until then. The calls block on the disk, so a server makes them on a thread of its own.
/// </summary>
internal sealed class DurableFile : IDisposable
{
    private readonly string _temporaryPath;
    private readonly FileStream _stream;
    private bool _isRenamed;

    /// <summary>Creates the temporary file, or fails if another writer has it open.</summary>
    /// <param name="temporaryPath">A path in the directory of the final file.</param>
    /// <param name="isPrivate">Whether only the owner may read the file, because it may contain secrets.</param>
    public DurableFile(string temporaryPath, bool isPrivate = true)
    {
        // Another user could plant a link to make root write to its target.
        if (new FileInfo(temporaryPath).LinkTarget is not null)
        {
            File.Delete(temporaryPath);
        }

        var options = new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.Write,
            Share = FileShare.None,
            BufferSize = 0,
        };
        if (isPrivate && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        _temporaryPath = temporaryPath;
        _stream = new FileStream(temporaryPath, options);
    }

    /// <summary>Gets the unbuffered stream that receives the content.</summary>
    public Stream Content => _stream;

    /// <summary>Creates or replaces a small text file.</summary>
    public static void Write(string path, string text, bool isPrivate = true) =>
        Write(path, Encoding.UTF8.GetBytes(text), isPrivate);

    /// <summary>Creates or replaces a small file.</summary>
    public static void Write(string path, ReadOnlySpan<byte> content, bool isPrivate = true)
    {
        using var file = new DurableFile(path + ".tmp", isPrivate);
        file.Content.Write(content);
        file.Commit(path);
    }

    /// <summary>Creates or replaces the final file.</summary>
    /// <exception cref="IOException">After a power failure, the path has either its old or its new content.</exception>
    public void Commit(string path) => Commit(() => path);

    /// <summary>Commits to a path that is chosen after the slow sync, so that an unused name is still unused.</summary>
    /// <returns>The chosen path.</returns>
    public string Commit(Func<string> choosePath)
    {
        DiskSync.SyncFile(_stream.SafeFileHandle, _temporaryPath);
        _stream.Dispose();
        var path = choosePath();

        // Without the option, .NET may answer a failed rename with a copy, which it does not sync.
        File.Move(_temporaryPath, path, overwrite: true);
        _isRenamed = true;
        DiskSync.SyncParent(path);
        return path;
    }

    /// <summary>Deletes the temporary file unless it was committed.</summary>
    public void Dispose()
    {
        _stream.Dispose();
        if (!_isRenamed)
        {
            File.Delete(_temporaryPath);
        }
    }
}
