using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Server;

/// <summary>Passes the log of an inner web server to the application, whose filters and providers apply.</summary>
internal sealed class ForwardingLoggerProvider(ILoggerFactory application) : ILoggerProvider
{
    public static void Add(ILoggingBuilder logging, ILoggerFactory application) => logging
        .AddProvider(new ForwardingLoggerProvider(application))
        .SetMinimumLevel(LogLevel.Trace)

        // These would report the inner server's start and each probe as if they were the application's. The node itself reports
        // a failure to start.
        .AddFilter("Microsoft", LogLevel.Warning)
        .AddFilter("Microsoft.AspNetCore.Antiforgery", LogLevel.Critical)
        .AddFilter("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.Critical)
        .AddFilter("Microsoft.Extensions.Hosting", LogLevel.Critical)
        .AddFilter("Orleans.Doozer.Viewer.Access", LogLevel.Warning);

    public ILogger CreateLogger(string categoryName) => application.CreateLogger(categoryName);

    public void Dispose()
    {
        // The application owns its factory.
    }
}
