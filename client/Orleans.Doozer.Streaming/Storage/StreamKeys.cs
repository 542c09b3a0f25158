using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Streaming;

/// <summary>The encryption settings of one provider in this process.</summary>
/// <param name="Encrypts">Whether this is a silo that wants the events encrypted.</param>
/// <param name="Codec">The codec with the provider's keys.</param>
internal sealed record StreamKeys(bool Encrypts, ValueCodec Codec)
{
    /// <summary>Reads a provider's options, whose defaults follow the silo's Doozer grain storages.</summary>
    public static StreamKeys Of(IServiceProvider services, string provider)
    {
        var options = services.GetOptionsByName<DoozerStreamOptions>(provider);
        if (services.GetService<ILocalSiloDetails>() is null)
        {
            return new(Encrypts: false, ValueCodec.Create(options.EncryptionKeys));
        }

        // A silo that does not encrypt needs the keys too, because other silos may encrypt, or may have done so.
        StorageEncryption[] storages = [.. services.GetServices<StorageEncryption>()];
        var storage = Array.Find(storages, static each => each.IsOn) ?? Array.Find(storages, static each => each.Keys != null);
        return new(options.Encrypt ?? storage is { IsOn: true }, ValueCodec.Create(options.EncryptionKeys ?? storage?.Keys));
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
