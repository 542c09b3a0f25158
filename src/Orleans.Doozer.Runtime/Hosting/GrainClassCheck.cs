using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Hosting;

/// <summary>
/// Reports at startup that the application has removed Doozer's grain classes. The silo still starts, because the application may
/// not use the features that need them.
/// </summary>
internal sealed partial class GrainClassCheck(IOptions<GrainTypeOptions> types, ILogger<GrainClassCheck> logger)
    : IConfigurationValidator
{
    private static readonly Type[] Required =
    [
        typeof(StoreGrain), typeof(WatchGrain), typeof(DirectoryGrain), typeof(KeyStoreGrain), typeof(AcceptorGrain),
        typeof(HeartbeatGrain),
    ];

    public void ValidateConfiguration()
    {
        var missing = string.Join(", ", Required.Except(types.Value.Classes).Select(type => type.Name));
        if (missing.Length > 0)
        {
            LogMissing(logger, missing);
        }
    }

    [LoggerMessage(1, LogLevel.Error,
        "Calls to this silo's Doozer stores will fail, because GrainTypeOptions.Classes lacks {Classes}. Keep all classes of the "
        + "assembly Orleans.Doozer.Runtime in that option.")]
    private static partial void LogMissing(ILogger logger, string classes);
}
