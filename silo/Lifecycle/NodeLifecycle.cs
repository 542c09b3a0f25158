using Doozer.Silo.Boot;
using Doozer.Silo.Threading;
using Doozer.Silo.Web;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Viewer;

namespace Doozer.Silo;

/// <summary>
/// Runs the node's silo, and starts a new one when it must restart. The web UI stays open across those restarts. The client
/// port does not, because every client treats a refused connection as a reason to try another node.
/// </summary>
internal sealed class NodeLifecycle(
    SiloSettings settings, DoozerMetrics metrics, ViewerNode viewer, ThreadPoolSizer threads, AddressMonitor address)
{
    private string? _webNotice;

    /// <summary>Gets the warnings about the node's address.</summary>
    public IEnumerable<string> AddressWarnings => address.Warnings;

    /// <summary>Restores or recovers if requested, then runs silos, one after another, until the node stops.</summary>
    /// <param name="stop">Requests a shutdown.</param>
    /// <returns>True if the node stopped on request, false after a fault.</returns>
    /// <exception cref="SettingsException">The node is fenced, or must not start beside another cluster.</exception>
    public async Task<bool> RunAsync(CancellationToken stop)
    {
        await using var web = await OptionalWebUi.StartAsync(settings, viewer, SiloProcess.AddLogging);
        _webNotice = web.Notice;
        var isRestored = settings.Restore is not null && !JournalFile.Exists(settings.DataDirectory!);
        if (settings.Recover || settings.Restore is not null)
        {
            await DirectoryPreparation.RunAsync(settings, stop);
        }

        while (true)
        {
            var (restarts, fault) = await RunSiloAsync(isRestored, stop);
            if (fault is RegisterConfigurationException { IsReplaced: true } fence)
            {
                await FenceUnlessEmptyAsync(fence);
                (restarts, fault) = (true, null);
            }

            if (fault is not null)
            {
                Console.Error.WriteLine($"doozerd: this node had to stop: {Describe(fault)}");
            }

            if (!restarts)
            {
                return fault is null;
            }

            StopServing(restarts: true, "the node is restarting");
        }
    }

    /// <summary>Reports in the log that the node serves clients, and tunes the process for that.</summary>
    public void Serve(RegisterNode register)
    {
        Console.Error.WriteLine(
            $"doozerd: node {register.Self} of cluster '{register.ClusterName}' ({register.ClusterId}) "
            + $"serves on {settings.Name}; "
            + (settings.DataDirectory is { } directory ? $"data in {Path.GetFullPath(directory)}" : "no data is kept on disk"));
        if (_webNotice is { } notice)
        {
            Console.Error.WriteLine($"doozerd: {notice}");
        }

        threads.Start();
        StartupGarbage.Release();
    }

    /// <summary>Reports in the web UI why the node no longer serves, and whether it will again.</summary>
    public void StopServing(bool restarts, string reason) =>
        viewer.Pause(restarts ? ViewerNode.Restarting : ViewerNode.Stopped, reason);

    private async Task<(bool Restarts, Exception? Fault)> RunSiloAsync(bool isRestored, CancellationToken stop)
    {
        try
        {
            return await new SiloRun(this, settings, metrics, viewer).RunAsync(isRestored, stop);
        }
        catch (RegisterConfigurationException exception) when (exception.IsReplaced)
        {
            return (false, exception);
        }
        catch (RegisterConfigurationException exception) when (exception.Decision is not null)
        {
            throw new SettingsException(Describe(exception));
        }
        catch (NameIsFreeException)
        {
            return (true, null);
        }
    }

    private async Task FenceUnlessEmptyAsync(RegisterConfigurationException fence)
    {
        // A node that runs in memory, or received nothing from the old cluster, has nothing to keep and joins the new one.
        var directory = settings.DataDirectory;
        var hasSource = settings.Attach.Count > 0 || settings.Boot is not null;
        if (IdentityRules.MayRejoin(fence.Decision!.Reason, isInMemory: directory is null, hasSource)
            && (directory is null || JournalFile.DeleteIfEmpty(directory)))
        {
            settings.CheckWarnings();
            return;
        }

        StopServing(restarts: false, fence.Message);
        throw new SettingsException(directory is null ? fence.Message : await FenceMarkers.WriteAsync(directory, fence.Message));
    }

    private string Describe(Exception fault) => fault switch
    {
        _ when fault.GetBaseException() is OutOfMemoryException => ProcessLimits.OutOfMemoryMessage,
        RegisterConfigurationException { Decision.Reason: IdentityReason.OtherCluster }
            when settings.DataDirectory is { } directory =>
            $"{fault.Message} {FenceMarkers.DescribeExport(directory)}",
        _ => fault.Message.ReplaceLineEndings(" "),
    };
}
