using Doozer.Silo.Native;
using Doozer.Silo.Threading;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Viewer;

namespace Doozer.Silo;

/// <summary>
/// Tunes the process, and repeats a <see cref="SiloRun"/> until the node stops. The web UI stays open across those restarts. The
/// client port does not, because every client treats a refused connection as a reason to try another node.
/// </summary>
internal sealed class SiloProcess(SiloSettings settings, CancellationToken stop) : IAsyncDisposable
{
    private readonly ViewerNode _viewer = new();
    private readonly ThreadPoolSizer _threads = new(new SystemWorkerPool(), Environment.ProcessorCount);
    private WebUi? _web;

    /// <returns>True if the node stopped on request, false after a fault.</returns>
    /// <exception cref="SettingsException">The node is fenced, or must not start beside another cluster.</exception>
    public async Task<bool> RunAsync()
    {
        RequireProtectedPorts();
        NodeRun.CheckDirectory(settings.Plan);
        await using var heap = new HeapMonitor(settings.Times.ElectionMinMs);
        await RequirePortsAsync();

        // The warnings are printed first, because one of them may explain why the node never finds its peers.
        var notices = settings.Notices
            .Concat(settings.Warnings)
            .Concat(ProcessLimits.Warning is { } warning ? [warning] : [])
            .Concat(SecurityWarnings.Of(settings, TimeProvider.System));
        foreach (var notice in notices)
        {
            NodeLogging.Report(notice);
        }

        using var metrics = new DoozerMetrics { ExpectedStores = settings.Stores };
        metrics.ObserveLog(() => QueuedLog.OfProcess?.DroppedLines ?? 0);
        _web = await OpenWebUiAsync(settings, _viewer);
        while (true)
        {
            var address = new AddressMonitor(settings.Name, settings.Address, TimeProvider.System);
            var plan = settings.Plan with { Notices = () => address.Warnings };
            var exit = await new SiloRun(settings, plan, metrics, _viewer, OnServing).RunAsync(address, stop);
            exit = NodeRun.RejoinIfEmpty(plan, exit, settings.HasSource);
            Report(exit);
            if (exit.Kind != ExitKind.Restart)
            {
                return exit.Kind == ExitKind.Stopped;
            }

            _viewer.Pause(ViewerNode.Restarting, "the node is restarting");
            if (address.Next is { } next)
            {
                await CloseWebUiAsync();
                settings = settings.MoveTo(next);
                await RequirePortsAsync();
                _web = await OpenWebUiAsync(settings, _viewer);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await CloseWebUiAsync();
        _viewer.Dispose();
    }

    /// <exception cref="SettingsException">The address given with -w cannot be bound.</exception>
    internal static async Task<WebUi?> OpenWebUiAsync(SiloSettings settings, ViewerNode viewer)
    {
        try
        {
            return await WebUi.StartAsync(settings, viewer, NodeLogging.Add);
        }
        catch (IOException exception) when (settings.Web!.IsDefault)
        {
            // The web UI is optional, so several nodes on one machine can all serve without -w.
            return new(null, $"no web UI: {exception.Message}; choose another address with -w, or disable it with -w false");
        }
        catch (IOException exception)
        {
            throw new SettingsException($"-w: {exception.Message}; choose another address, or disable the web UI with -w false");
        }
    }

    private ValueTask CloseWebUiAsync() => Interlocked.Exchange(ref _web, null)?.DisposeAsync() ?? ValueTask.CompletedTask;

    // The options alone do not decide this, because a node that serves a silo's directory has that silo's credentials.
    private void RequireProtectedPorts()
    {
        if (NodeCredentials.FindRefusal(settings) is { } refusal)
        {
            throw new SettingsException($"not started: {refusal}");
        }

        if (NodeCredentials.ClosesGateway(settings))
        {
            NodeLogging.Report("the Orleans gateway is closed, because it cannot check passwords; .NET clients need SinglePort "
                + "and the password (sk=), unless all nodes and clients have DOOZER_SECRET");
        }
    }

    private async Task RequirePortsAsync()
    {
        foreach (var port in new[] { settings.Listen!.Port, settings.SiloPort, settings.GatewayPort, settings.RegisterPort })
        {
            await FreePorts.RequireAsync(new(settings.Listen.Address, port), settings.AddressSetting, TimeProvider.System, stop);
        }
    }

    private void OnServing(RegisterNode register)
    {
        NodeLogging.Report(
            $"node {register.Self} of cluster '{register.ClusterName}' ({register.ClusterId}) serves on {settings.Name}; "
            + (settings.DataDirectory is { } directory ? $"data in {Path.GetFullPath(directory)}" : "no data is kept on disk"));
        if (_web is not null)
        {
            NodeLogging.Report(_web.Notice);
        }

        _threads.Start();
        StartupGarbage.Release();
        ExecutablePages.Release();
    }

    private void Report(NodeExit exit)
    {
        if (exit.Cause is not { } cause)
        {
            return;
        }

        var message = cause switch
        {
            _ when cause.GetBaseException() is OutOfMemoryException => ProcessLimits.OutOfMemoryMessage,
            _ when exit.Kind == ExitKind.Fenced && settings.DataDirectory is { } directory =>
                FenceMarkers.Describe(cause.Message, directory),
            RegisterConfigurationException { Decision.Reason: IdentityReason.OtherCluster }
                when settings.DataDirectory is { } directory => $"{cause.Message} {FenceMarkers.DescribeExport(directory)}",
            _ => cause.Message.ReplaceLineEndings(" "),
        };
        if (exit.Kind is ExitKind.Fenced or ExitKind.Refused)
        {
            _viewer.Pause(ViewerNode.Stopped, cause.Message);
            throw new SettingsException(message);
        }

        NodeLogging.Report($"this node had to stop: {message}");
    }
}
