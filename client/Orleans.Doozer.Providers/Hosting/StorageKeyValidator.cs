using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>Fails the startup of a silo whose grain storage must encrypt, and has no key.</summary>
internal sealed class StorageKeyValidator(string storage, IOptionsMonitor<DoozerGrainStorageOptions> monitor)
    : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        var options = monitor.Get(storage);
        if (!options.Encrypt)
        {
            return;
        }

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
