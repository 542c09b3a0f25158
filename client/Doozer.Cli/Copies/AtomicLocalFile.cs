namespace Doozer.Cli.Copies;

/// <summary>
/// Writes a local file atomically: it gets its name only when it is complete and flushed. An existing file is kept until then.
/// </summary>
internal sealed class AtomicLocalFile : IDisposable
{
    private readonly string path;
    private readonly string partial;
    private readonly FileStream stream;
    private bool isComplete;

    internal AtomicLocalFile(string path)
    {
        this.path = path;
        partial = path + ".partial";
        if (Directory.Exists(path))
        {
            throw new IOException("it is a directory; name a file, or add --keep");
        }

        var options = new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.Write,
            Share = FileShare.None,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
        {
            // The file may contain passwords.
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        stream = new FileStream(partial, options);
    }

    internal ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) =>
        stream.WriteAsync(bytes, cancellationToken);

    /// <summary>Flushes the file to disk and renames it into place.</summary>
    internal void Complete()
    {
        Close();
        File.Move(partial, path, overwrite: true);
        isComplete = true;
    }

    /// <summary>Flushes the file to disk, and then gives it the unused name that <paramref name="choosePath"/> returns.</summary>
    internal string CompleteAsNew(Func<string> choosePath)
    {
        Close();
        string chosen = choosePath();
        File.Move(partial, chosen, overwrite: false);
        isComplete = true;
        return chosen;
    }

    /// <summary>Deletes the partial file unless it was completed.</summary>
    public void Dispose()
    {
        if (!isComplete)
        {
            stream.Dispose();
            File.Delete(partial);
        }
    }

    private void Close()
    {
        stream.Flush(flushToDisk: true);
        stream.Dispose();
    }
}
