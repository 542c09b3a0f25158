namespace Doozer.Silo;

/// <summary>Configures what doozerd writes to its standard error.</summary>
internal static class NodeLogging
{
    /// <summary>
    /// Log categories that print stack traces when a peer restarts or this node stops during startup. Callers receive those
    /// errors anyway, and doozerd reports fatal ones itself. The last two categories log every probe or browser request.
    /// </summary>
    private static readonly string[] NoisyCategories =
    [
        "Orleans.Runtime.GrainCallCancellationManager",
        "Orleans.Runtime.GrainDirectory.ClientDirectory",
        "Orleans.Runtime.MembershipService.MembershipAgent",
        "Orleans.Runtime.MembershipService.MembershipTableManager",
        "Orleans.Runtime.Silo",
        "Microsoft.Extensions.Hosting.Internal.Host",
        "Microsoft.Extensions.Diagnostics.HealthChecks",
        "Microsoft.AspNetCore.Antiforgery",
    ];

    public static void Report(string message) => Console.Error.WriteLine($"doozerd: {message}");

    /// <summary>Configures the logging of a component that has no configuration of its own.</summary>
    public static void Add(ILoggingBuilder logging) =>
        Add(logging, SiloConfiguration.AddLogging(new ConfigurationManager(), Environment.CurrentDirectory));

    /// <summary>Configures the default logging, which the "Logging" section can override.</summary>
    public static void Add(ILoggingBuilder logging, ConfigurationManager configuration, CancellationToken stop = default)
    {
        logging.AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "yyyy-MM-dd HH:mm:ss.fff ";

            // The log escapes control characters on a terminal, and cannot tell a color from a sequence in remote text.
            console.ColorBehavior = Microsoft.Extensions.Logging.Console.LoggerColorBehavior.Disabled;
        });
        logging.Services.Configure<Microsoft.Extensions.Logging.Console.ConsoleLoggerOptions>(
            console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        logging.SetMinimumLevel(LogLevel.Warning);
        logging.AddFilter("Orleans.Doozer", LogLevel.Information);
        logging.AddFilter("Doozer", LogLevel.Information);

        // Orleans' complaints while a peer is down are expected, and doozerd logs the outage itself. During shutdown,
        // components that are still starting may fail because others have already stopped.
        logging.AddFilter("Orleans", level => level >= LogLevel.Error && !stop.IsCancellationRequested);

        foreach (var category in NoisyCategories)
        {
            logging.AddFilter(category, LogLevel.Critical);
        }

        logging.AddConfiguration(configuration.GetSection("Logging"));
    }
}
