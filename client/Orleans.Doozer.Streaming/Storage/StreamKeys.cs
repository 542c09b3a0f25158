using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Streaming;

/// <summary>The encryption settings of one provider in this process.</summary>
/// <param name="Encrypts">Whether this is a silo that wants the events encrypted.</param>
/// <param name="Codec">The codec with the provider's keys.</param>
internal sealed record StreamKeys(bool Encrypts, ValueCodec Codec)
{
    /// <summary>Gets whether a setting is false. Without one, a silo leaves the provider's encryption as it is.</summary>
    public bool IsTurnedOff { get; init; }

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
        var encrypting = Array.Find(storages, static each => each.IsOn == true);
        var keys = options.EncryptionKeys ?? (encrypting ?? Array.Find(storages, static each => each.Keys != null))?.Keys;

        // One storage that is exempt from encryption does not speak for the events.
        var areStoragesOff = storages.Length > 0 && Array.TrueForAll(storages, static each => each.IsOn == false);
        return new(options.Encrypt ?? encrypting is not null, ValueCodec.Create(keys))
        {
            IsTurnedOff = !options.Encrypt ?? areStoragesOff,
        };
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
