using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Streaming;

/// <summary>The encryption settings of one provider in this process.</summary>
/// <param name="Encrypts">Whether this is a silo that wants the events encrypted.</param>
/// <param name="Codec">The codec with the provider's keys.</param>
internal sealed record StreamKeys(bool Encrypts, ValueCodec Codec)
{
    /// <summary>Reads a provider's options, whose defaults follow a Doozer grain storage that encrypts.</summary>
    public static StreamKeys Of(IServiceProvider services, string provider)
    {
        var options = services.GetOptionsByName<DoozerStreamOptions>(provider);
        if (services.GetService<ILocalSiloDetails>() is null)
        {
            return new(Encrypts: false, ValueCodec.Create(options.EncryptionKeys));
        }

        var encrypting = services.GetServices<StorageEncryption>().FirstOrDefault(static storage => storage.IsOn);
        return new(options.Encrypt ?? encrypting is not null, ValueCodec.Create(options.EncryptionKeys ?? encrypting?.Keys));
    }

    /// <exception cref="OrleansConfigurationException">This silo must encrypt, and has no key.</exception>
    public void RequireKey(string provider)
    {
        try
        {
            if (Encrypts)
            {
                Codec.RequireFirstKey();
            }
        }
        catch (ValueCodecException exception)
        {
            throw new OrleansConfigurationException($"The stream provider '{provider}' cannot encrypt: {exception.Message}.");
        }
    }
}
