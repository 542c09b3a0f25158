using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Embedded;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>Derives an embedded silo's plan, and runs the steps that precede Orleans' lifecycle.</summary>
internal static class EmbeddedStartup
{
    private const string LogCategory = "Orleans.Doozer.Server.EmbeddedEndpoints";

    public static NodePlan CreatePlan(IServiceProvider silo)
    {
        // An application's logger may depend on the silo's name, which depends on this plan.
        var loggers = silo.GetRequiredService<DeferredLoggers>();
        var logger = loggers.CreateLogger(LogCategory);
        var store = silo.GetRequiredService<IOptions<DoozerOptions>>().Value;
        var endpoints = silo.GetRequiredService<IOptions<DoozerEndpointOptions>>().Value;

        // Only UseEmbeddedDoozer has a configuration section.
        var section = silo.GetService<SiloPlan>();
        return new(
            store.InMemory ? null : store.DataDirectory,
            logging => ForwardingLoggerProvider.Add(logging, loggers),
            notice => Log(logger, NodeEvent.Warning, notice))
        {
            Peers = [.. section?.Peers.Select(peer => peer.Register).Except([section.Self.Register]) ?? []],
            Doubts = silo.GetService<StartupCheck>()?.Doubts ?? [],
            ReplacesDamaged = section is { ReplacesDamaged: true },
            JoinsDespiteDoubts = true,
            IgnoresMarkerWithoutId = true,
            Announce = (kind, notice) => Log(logger, kind, notice),
            CreateListenError = (port, failure) => EmbeddedSettings.CannotListen(endpoints, port, failure),
        };
    }

    public static NodeIdentity OpenDirectory(IServiceProvider silo, DoozerOptions store)
    {
        var plan = silo.GetRequiredService<NodePlan>();
        var viewer = silo.GetRequiredService<ViewerNode>();

        // Only a silo that may replace itself can wait here.
        var stop = plan.ReplacesDamaged ? ListenForStop(silo) : default;
        NodeRun.CheckDirectory(plan);
        var createsDefault = silo.GetService<SiloPlan>() is { HasDefaultDirectory: true } section
            && section.DataDirectory == plan.DataDirectory && !Directory.Exists(plan.DataDirectory);

        // Orleans reads the silo's name while the host constructs its services, so the starting thread must wait here.
        var identity = NodeRun.OpenDirectoryAsync(plan, store, ReadPorts, viewer, stop).GetAwaiter().GetResult();
        if (createsDefault)
        {
            HideFromGit(plan);
        }

        return identity;

        NodeSettings ReadPorts() => EmbeddedSettings.Read(
            silo.GetRequiredService<IOptions<DoozerEndpointOptions>>().Value, store, silo.GetService<SiloPlan>()?.Identity);
    }

    // A clone with a committed journal would serve the same data under the same node ID.
    private static void HideFromGit(NodePlan plan)
    {
        var file = Path.Combine(plan.DataDirectory!, ".gitignore");
        try
        {
            File.WriteAllText(file, "*\n");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            plan.Warn($"Cannot write '{file}': {exception.Message.TrimEnd('.')}. Exclude that directory from Git yourself.");
        }
    }

    private static CancellationToken ListenForStop(IServiceProvider silo)
    {
        if (silo.GetService<StartToken>()?.Token is { } token)
        {
            StartupSignals.ListenUntilStarted(silo.GetService<IHostApplicationLifetime>());
            return token;
        }

        // The host may still be creating a logger that reads the silo's name, and its lifetime needs that logger.
        var stopping = new CancellationTokenSource();
        _ = Task.Run(() =>
        {
            var application = silo.GetService<IHostApplicationLifetime>();
            StartupSignals.ListenUntilStarted(application);
            application?.ApplicationStopping.Register(stopping.Cancel);
        });
        return stopping.Token;
    }

    private static void Log(ILogger logger, NodeEvent kind, string notice) =>
        LoggerMessage.Define<string>(LevelOf(kind), (int)kind, "{Notice}")(logger, notice, null);

    private static LogLevel LevelOf(NodeEvent kind) => kind switch
    {
        NodeEvent.Warning => LogLevel.Warning,
        NodeEvent.Stopping => LogLevel.Critical,
        _ => LogLevel.Information,
    };
}
