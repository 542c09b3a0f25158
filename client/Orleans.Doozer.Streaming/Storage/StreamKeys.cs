using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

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
        var codec = ValueCodec.Create(options.EncryptionKeys);
        if (services.GetService<ILocalSiloDetails>() is null)
        {
            return new(Encrypts: false, codec);
        }

        var storages = services.GetKeyedServices<IGrainStorage>(KeyedService.AnyKey).OfType<IDoozerGrainStorage>();
        if (storages.FirstOrDefault(static storage => storage.Encrypt) is not { } encrypting)
        {
            return new(options.Encrypt ?? false, codec);
        }

        return new(options.Encrypt ?? true, options.EncryptionKeys is null ? encrypting.Codec : codec);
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
