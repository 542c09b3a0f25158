using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>Warns if a silo encrypts grain state, and another of its features stores plaintext.</summary>
internal sealed partial class UnencryptedFeatureCheck(
    IEnumerable<UnencryptedFeature> features,
    IEnumerable<RegisteredStorage> storages,
    IOptionsMonitor<DoozerGrainStorageOptions> options,
    ILogger<UnencryptedFeature> logger) : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        if (storages.FirstOrDefault(storage => options.Get(storage.Name).Encrypt) is not { } encrypted)
        {
            return;
        }

        foreach (var feature in features)
        {
            LogPlaintext(logger, feature.Name, encrypted.Name);
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "{Feature} stores its data unencrypted, although the grain storage '{Storage}' encrypts. The data also reaches the "
        + "history and the backups. Keep secrets out of it, or encrypt them in the application.")]
    private static partial void LogPlaintext(ILogger logger, string feature, string storage);
}
