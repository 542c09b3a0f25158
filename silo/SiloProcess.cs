using Orleans.Doozer;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Stores;
using Orleans.Doozer.Viewer;

namespace Doozer.Silo;

/// <summary>Sets up a doozerd process and runs its <see cref="NodeLifecycle"/>.</summary>
internal static class SiloProcess
{
    private const int MinThreads = 4;

    /// <summary>They print stack traces when another node restarts, or when this one is stopped before it has started. Whoever called hears of it anyway,
    /// and what ends this node is told by Program and DeathWatch. The last two have a line for each question of a prober or browser.</summary>
    private static readonly string[] Repeaters =
    [
        "Orleans.Runtime.GrainCallCancellationManager", "Orleans.Runtime.GrainDirectory.ClientDirectory", "Orleans.Runtime.MembershipService.MembershipTableManager",
        "Orleans.Runtime.Silo", "Microsoft.Extensions.Hosting.Internal.Host", "Microsoft.Extensions.Diagnostics.HealthChecks", "Microsoft.AspNetCore.Antiforgery",
    ];

    /// <summary>Runs until it is asked to stop.</summary>
    /// <returns>Whether it stopped because it was asked to; false when it had to.</returns>
    public static async Task<bool> RunAsync(SiloSettings settings, CancellationToken stop)
    {
        // Probes and heartbeats must find a thread while others wait for a lock. Not more: every thread that finds nothing to do takes the
        // processor from those that have something, on a small machine from the other nodes too.
        ThreadPool.SetMinThreads(Math.Max(MinThreads, Environment.ProcessorCount), MinThreads);
        FenceMarkers.RequireNone(settings.DataDirectory, settings.Restore is not null);
        settings.RequireUnderstood();
        foreach (var port in new[] { settings.Listen.Port, settings.SiloPort, settings.GatewayPort, settings.RegisterPort })
        {
            await FreePorts.RequireAsync(new(settings.Listen.Address, port), TimeProvider.System, stop);
        }

        // At once: it may be why the node waits for others in vain.
        foreach (var notice in settings.Notices.Concat(settings.Doubts).Concat(ProcessLimits.Doubt is { } doubt ? [doubt] : []).Concat(SecurityNotices.Of(settings, TimeProvider.System)))
        {
            Console.Error.WriteLine($"doozerd: {notice}");
        }

        using var metrics = new DoozerMetrics { Expected = new DoozerOptions().Stores };
        using var shown = new ViewerNode();
        return await new NodeLifecycle(settings, metrics, shown).RunAsync(stop);
    }

    /// <summary>What a node writes into its log, unless its settings say something else.</summary>
    internal static void AddLogging(ILoggingBuilder logging, ConfigurationManager configuration, CancellationToken stop = default)
    {
        logging.AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "yyyy-MM-dd HH:mm:ss.fff ";
        });
        logging.Services.Configure<Microsoft.Extensions.Logging.Console.ConsoleLoggerOptions>(
            console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        logging.SetMinimumLevel(LogLevel.Warning);
        logging.AddFilter("Orleans.Doozer", LogLevel.Information);
        logging.AddFilter("Doozer", LogLevel.Information);

        // What Orleans reports as errors while a peer is down is expected here and told by our own lines. While a node stops, parts of its start may find others gone.
        logging.AddFilter("Orleans", level => level >= LogLevel.Error && !stop.IsCancellationRequested);

        foreach (var category in Repeaters)
        {
            logging.AddFilter(category, LogLevel.Critical);
        }

        logging.AddConfiguration(configuration.GetSection("Logging"));
    }
}
