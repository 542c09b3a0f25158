using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>Sets Orleans' options for Doozer, and logs once at startup which values of the application that has replaced.</summary>
/// <remarks>The messages wait for the startup, because a logger may itself depend on these options.</remarks>
internal sealed partial class HostSettings
{
    private readonly ConcurrentDictionary<(string Setting, object? Value), bool> _own = [];
    private readonly ConcurrentDictionary<string, string> _warnings = new(StringComparer.Ordinal);

    /// <summary>Registers this service, and returns the builder of the options that the caller changes.</summary>
    public static OptionsBuilder<TOptions> For<TOptions>(IServiceCollection services)
        where TOptions : class
    {
        services.TryAddSingleton<HostSettings>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigurationValidator, Reporter>());
        return services.AddOptions<TOptions>();
    }

    /// <summary>Returns <paramref name="value"/>, and records the change if the application has chosen another one.</summary>
    public T Replace<T>(string setting, T current, T orleansDefault, T value, string advice)
    {
        _own[(setting, value)] = true;
        if (!Equals(current, orleansDefault) && !_own.ContainsKey((setting, current)))
        {
            Warn(setting, $"Doozer has replaced the configured {setting} '{current}' with '{value}'. {advice}");
        }

        return value;
    }

    /// <summary>Returns the node ID as the silo's name. Orleans' generated names start with <c>Silo_</c>.</summary>
    public string ReplaceSiloName(string? current, string node)
    {
        var chosen = current?.StartsWith("Silo_", StringComparison.Ordinal) == false ? current : "";
        return Replace("SiloName", chosen, "", node, "Nodes find each other by this name, which is the node ID.");
    }

    /// <summary>Records a warning, unless the setting already has one.</summary>
    public void Warn(string setting, string message) => _warnings.TryAdd(setting, message);

    [LoggerMessage(1, LogLevel.Warning, "{Warning}")]
    private static partial void LogWarning(ILogger logger, string warning);

    // Orleans runs the validators once, after it has created the silo from its options.
    private sealed class Reporter(HostSettings settings, ILogger<HostSettings> logger) : IConfigurationValidator
    {
        public void ValidateConfiguration()
        {
            foreach (var warning in settings._warnings.Values)
            {
                LogWarning(logger, warning);
            }
        }
    }
}
