using System.Net;
using Doozer.Silo.Threading;
using Orleans.Doozer;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Viewer;

namespace Doozer.Silo;

/// <summary>Sets up a doozerd process and runs its <see cref="NodeLifecycle"/>.</summary>
internal static class SiloProcess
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

    /// <summary>Runs the node until it stops.</summary>
    /// <returns>True if the node stopped on request, false after a fault.</returns>
    public static async Task<bool> RunAsync(SiloSettings settings, CancellationToken stop)
    {
        FenceMarkers.RequireNone(settings.DataDirectory, settings.Restore is not null);
        settings.CheckWarnings();
        var threads = new ThreadPoolSizer(new SystemWorkerPool(), Environment.ProcessorCount);
        await using var heap = new HeapMonitor(settings.Times.ElectionMinMs);
        await RequirePortsAsync(settings, stop);

        // The warnings are printed first, because one of them may explain why the node never finds its peers.
        var notices = settings.Notices
            .Concat(settings.Warnings)
            .Concat(ProcessLimits.Warning is { } warning ? [warning] : [])
            .Concat(SecurityWarnings.Of(settings.Node, TimeProvider.System));
        foreach (var notice in notices)
        {
            Console.Error.WriteLine($"doozerd: {notice}");
        }

        using var metrics = new DoozerMetrics { ExpectedStores = settings.Stores };
        metrics.ObserveLog(() => QueuedLog.OfProcess?.DroppedLines ?? 0);
        while (true)
        {
            var (isClean, next) = await RunAtAddressAsync(settings, metrics, threads, stop);
            if (next is null || !isClean || stop.IsCancellationRequested)
            {
                return isClean;
            }

            settings = settings.MoveTo(next);
            await RequirePortsAsync(settings, stop);
        }
    }

    private static async Task RequirePortsAsync(SiloSettings settings, CancellationToken stop)
    {
        foreach (var port in new[] { settings.Listen.Port, settings.SiloPort, settings.GatewayPort, settings.RegisterPort })
        {
            await FreePorts.RequireAsync(new(settings.Listen.Address, port), TimeProvider.System, stop);
        }
    }

    /// <summary>Runs the node until it stops, or until its name resolves to another address.</summary>
    /// <returns>Whether the node stopped without a fault, and its new address if it must move.</returns>
    private static async Task<(bool IsClean, IPAddress? Next)> RunAtAddressAsync(
        SiloSettings settings, DoozerMetrics metrics, ThreadPoolSizer threads, CancellationToken stop)
    {
        using var viewer = new ViewerNode();
        using var leave = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var monitor = new AddressMonitor(settings.Name, settings.Address, TimeProvider.System);
        var move = LeaveOnMoveAsync();
        var isClean = true;
        try
        {
            isClean = await new NodeLifecycle(settings, metrics, viewer, threads, monitor).RunAsync(leave.Token);
        }
        catch (OperationCanceledException) when (leave.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            // The node moves before it has served.
        }
        finally
        {
            await leave.CancelAsync();
        }

        return (isClean, await move);

        async Task<IPAddress?> LeaveOnMoveAsync()
        {
            if (await monitor.WaitForMoveAsync(leave.Token) is not { } next)
            {
                return null;
            }

            Console.Error.WriteLine(
                $"doozerd: {settings.Name.Host} now resolves to {next}, not {settings.Address}; restarting there");
            await leave.CancelAsync();
            return next;
        }
    }

    /// <summary>Configures the logging of a component that has no configuration of its own.</summary>
    internal static void AddLogging(ILoggingBuilder logging) =>
        AddLogging(logging, SiloConfiguration.AddLogging(new ConfigurationManager(), Environment.CurrentDirectory));

    /// <summary>Configures the default logging, which the "Logging" section can override.</summary>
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
