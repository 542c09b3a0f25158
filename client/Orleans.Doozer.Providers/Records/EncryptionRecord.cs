using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Keeps the file which records that a storage encrypts, so that a silo that has lost the setting writes no plaintext. The file
/// counts only while it is encrypted itself, so <c>doozer encrypt --undo</c> of the storage ends it too.
/// </summary>
/// <param name="records">The storage's records.</param>
/// <param name="setting">The storage's <c>Encrypt</c>.</param>
internal sealed partial class EncryptionRecord(RecordFiles records, bool? setting)
{
    private static readonly byte[] Content = "The silos encrypt the states of this storage.\n"u8.ToArray();

    private readonly SharedCheck _check = new();
    private volatile bool _isFollowed;

    public string Path { get; } = OrleansFiles.EncryptionRecord(records.Root);

    /// <summary>Gets whether the storage encrypts only because of the file.</summary>
    public bool IsFollowed => _isFollowed;

    /// <summary>Makes the file agree with the setting, or reads it if there is none. Only the first success makes requests.</summary>
    public Task SynchronizeAsync(CancellationToken cancellationToken) =>
        _check.HasPassed ? Task.CompletedTask : _check.RunAsync(UpdateAsync).WaitAsync(cancellationToken);

    private Task UpdateAsync() => records.UpdateAsync(Path, file =>
    {
        var isOn = file is not null && ValueCodec.IsEncrypted(file.Value.Span);
        if (setting is null && isOn)
        {
            _isFollowed = true;
            LogFollowed(records.Logger, records.Root, Path);
        }

        if (setting == true && !isOn)
        {
            return new(WriteKind.Set, Path, records.Codec.Encode(Path, Content, compress: false, encrypt: true));
        }

        return setting == false && file is not null ? new(WriteKind.Delete, Path) : null;
    });

    [LoggerMessage(5, LogLevel.Warning,
        "This silo is not set to encrypt the grain storage {Storage}, but does so, because {Path} records that an earlier silo "
        + "did. Set Orleans:Doozer:EncryptState or the storage's Encrypt to true, or to false to write plaintext.")]
    private static partial void LogFollowed(ILogger logger, string storage, string path);
}
