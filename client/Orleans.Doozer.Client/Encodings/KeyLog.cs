using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Logs the key IDs of one reader at its start and at each change, so that an operator can check a rotation.</summary>
/// <param name="reader">The storage or configuration source, as the object of a sentence.</param>
/// <param name="findLogger">Returns the log, or null to write to standard error.</param>
/// <param name="warn">Receives the warning about invalid keys.</param>
internal sealed partial class KeyLog(string reader, Func<ILogger?> findLogger, Action<string> warn) : IDisposable
{
    private EncryptionKeys? _keys;

    /// <summary>Starts to follow the application's own keys, or else those of the process. A second call does nothing.</summary>
    public void Start(EncryptionKeys? own)
    {
        if (_keys is null)
        {
            _keys = own ?? ProcessKeys.Shared.Get();
            _keys?.Subscribe(Report);
        }
    }

    public void Dispose() => _keys?.Unsubscribe(Report);

    private void Report(EncryptionKeys.Contents contents)
    {
        try
        {
            Write(contents);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // An exception on the timer's thread would terminate the process.
            Console.Error.WriteLine($"The encryption keys of {reader} could not be logged: {exception.Message}");
        }
    }

    private void Write(EncryptionKeys.Contents contents)
    {
        if (contents.Keys.Length == 0)
        {
            warn($"There is no encryption key for {reader}, because {contents.Problem}.");
            return;
        }

        var ids = EncryptionKeys.Describe(contents.Keys);
        if (contents.Problem is { } problem)
        {
            warn($"The previous encryption keys stay in use, because {problem}. Encryption keys of {reader}: {ids}");
        }
        else if (findLogger() is { } logger)
        {
            LogKeys(logger, reader, ids);
        }
        else
        {
            Console.Error.WriteLine($"Encryption keys of {reader}: {ids}");
        }
    }

    [LoggerMessage(3, LogLevel.Information, "Encryption keys of {Reader}: {KeyIds}")]
    private static partial void LogKeys(ILogger logger, string reader, string keyIds);
}
