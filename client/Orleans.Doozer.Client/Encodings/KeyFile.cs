using Orleans.Doozer.Security;

namespace Orleans.Doozer;

/// <summary>The file of the encryption keys, which may also be a pipe. One thread reads it at a time.</summary>
internal sealed class KeyFile(string name)
{
    private string? _path;

    /// <summary>Gets the path as the user wrote it.</summary>
    public string Name => name;

    /// <summary>Gets whether another read can return the keys. It is false once the file has turned out to be a pipe.</summary>
    public bool CanBeReadAgain { get; private set; } = true;

    /// <exception cref="FormatException">The file cannot be read.</exception>
    public string ReadText()
    {
        try
        {
            // The process may change its working directory later.
            _path ??= Path.GetFullPath(name);
            using var stream = new FileStream(_path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            CanBeReadAgain = stream.CanSeek;
            using var reader = new StreamReader(stream);
            return reader.ReadToEnd();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The cause quotes the path, which may be a misplaced key.
            var cause = IdentitySettings.IsEvidentlyPath(name) ? exception.Message.TrimEnd('.') : "it was not found";
            throw new FormatException(
                $"the file of the encryption keys cannot be read: {cause}; "
                + $"set {EncryptionKeys.FileVariable} to the path of a readable file");
        }
    }
}
