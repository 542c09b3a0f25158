using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Connects the configuration providers to the application's log while the host runs. They are created before logging exists.
/// </summary>
internal sealed class ConfigurationLogBinder(IServiceProvider services) : IHostedService
{
    // WebApplicationFactory and the application both stop the host, so a stop may follow the disposal of its services.
    private readonly IConfiguration? _configuration = services.GetService<IConfiguration>();

    public Task StartAsync(CancellationToken cancellationToken) =>
        SetLoggerAsync(services.GetService<ILoggerFactory>()?.CreateLogger<DoozerConfigurationSource>());

    public Task StopAsync(CancellationToken cancellationToken) => SetLoggerAsync(null);

    private Task SetLoggerAsync(ILogger? logger)
    {
        foreach (var provider in DoozerConfigurationProvider.FindAll(_configuration))
        {
            provider.SetLogger(logger);
        }

        return Task.CompletedTask;
    }
}

internal static partial class ConfigurationLogMessages
{
    [LoggerMessage(1, LogLevel.Warning, "{Message}")]
    public static partial void Reported(this ILogger logger, string message);
}
