using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Warns at startup about a later minor version of Orleans, which can change behavior that Doozer relies on.</summary>
internal sealed partial class OrleansVersionCheck(ILogger<OrleansVersionCheck> logger) : IConfigurationValidator
{
    /// <summary>The tested minor version. <c>RequireOneVersion.targets</c> reports the same versions during a build.</summary>
    public static readonly Version Tested = new(10, 4);

    /// <summary>Gets the running version. Orleans' assembly and file versions have only the major number.</summary>
    public string? Running { get; init; } =
        typeof(IClusterClient).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion;

    // Only Orleans resolves validators. With a factory, a container without Orleans or logging still passes ValidateOnBuild.
    public static void AddTo(IServiceCollection services) =>
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigurationValidator, OrleansVersionCheck>(
            provider => new(provider.GetRequiredService<ILogger<OrleansVersionCheck>>())));

    /// <summary>Creates the error for a version of Orleans without a member that a safety rule finds by its name.</summary>
    public static OrleansConfigurationException Lacks(string member) => new(
        "Orleans.Doozer cannot keep this silo's membership safe, because this version of Orleans has changed or removed "
        + $"{member}. Use Orleans {Tested}.0, or update Orleans.Doozer.");

    public void ValidateConfiguration()
    {
        if (Running?.Split('.') is [var major, var minor, ..] && Version.TryParse($"{major}.{minor}", out var running)
            && running > Tested)
        {
            LogUntested(logger, Tested, running);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Orleans.Doozer is tested with Orleans {Tested}, but this application runs {Running}. "
        + "Test a restart and a failover before you rely on it, or update Orleans.Doozer.")]
    private static partial void LogUntested(ILogger logger, Version tested, Version running);
}
