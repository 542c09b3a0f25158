using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>
/// Reads the keys of a grain storage when its silo starts, and logs their IDs from then on. It fails the startup if the storage
/// must encrypt, and has no key.
/// </summary>
internal sealed class StorageKeyValidator(string storage, IOptionsMonitor<DoozerGrainStorageOptions> monitor, ILogger logger)
    : IConfigurationValidator, IDisposable
{
    private KeyLog? _log;

    public void ValidateConfiguration()
    {
        var options = monitor.Get(storage);
        if (options.Encrypt == true)
        {
            RequireKey(options);
        }

        var role = options.Encrypt switch
        {
            true => "encrypts",
            false => "writes plaintext",
            null => "is not set to encrypt",
        };
        _log ??= new($"the grain storage '{storage}', which {role}", () => logger, logger.Reported);
        _log.Start(options.EncryptionKeys);
    }

    public void Dispose() => _log?.Dispose();

    private void RequireKey(DoozerGrainStorageOptions options)
    {
        try
        {
            ValueCodec.Create(options.EncryptionKeys).RequireFirstKey();
        }
        catch (ValueCodecException exception)
        {
            throw new OrleansConfigurationException($"The grain storage '{storage}' cannot encrypt: {exception.Message}.");
        }
    }
}
