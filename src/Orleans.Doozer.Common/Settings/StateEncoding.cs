using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Orleans.Doozer;

/// <summary>The defaults of a silo's Doozer grain storages and streams, whichever store they use.</summary>
/// <param name="Compress">The setting <c>CompressState</c>, or null if it is not set.</param>
/// <param name="Encrypt">The setting <c>EncryptState</c>, or null if it is not set.</param>
internal sealed record StateEncoding(bool? Compress, bool? Encrypt)
{
    public const string DefaultSection = "Orleans:Doozer";

    private const string CompressKey = "CompressState";
    private const string EncryptKey = "EncryptState";

    /// <summary>Gets all keys of the section. A silo may have those of <c>UseEmbeddedDoozer</c> without that call.</summary>
    public static string[] Keys { get; } =
    [
        CompressKey, EncryptKey,
        "Peers", "Address", "DataDirectory", "Temporary", "HistoryBytes", "Secret", "GrainPrefix", "ReplaceDamaged",
    ];

    /// <summary>Registers the settings of the default section, unless the silo has chosen others.</summary>
    /// <remarks>They are read when the silo starts, so that a configuration source that is added later counts too.</remarks>
    public static void AddTo(IServiceCollection services, IConfiguration configuration) =>
        services.TryAddSingleton(_ => Read(configuration.GetSection(DefaultSection)));

    /// <exception cref="OrleansConfigurationException">A key is unknown, or a value is invalid.</exception>
    public static StateEncoding Read(IConfigurationSection section)
    {
        var reader = new ProviderSection(section);
        reader.RejectUnknownKeys(Keys, IsSameKey);
        return new(ReadFlag(CompressKey), ReadFlag(EncryptKey));

        bool? ReadFlag(string key)
        {
            var spellings = section.GetChildren().Where(setting => IsSameKey(key, setting.Key));
            var values = spellings.Select(setting => reader.ReadFlag(setting.Key)).Where(value => value is not null);
            return values.Distinct().ToList() switch
            {
                [] => null,
                [var value] => value,
                _ => throw reader.CreateError($"{key} is set in two spellings with different values. Remove one of them."),
            };
        }
    }

    // As in all keys of this section, case and punctuation do not matter.
    private static bool IsSameKey(string known, string written) =>
        known.Equals(string.Concat(written.Where(char.IsLetterOrDigit)), StringComparison.OrdinalIgnoreCase);
}
