using Microsoft.Extensions.Logging;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// Keeps a store's grain active on this silo until the host stops. Orleans activates a grain only for a call, and no peer calls a
/// deactivated leader or a single node.
/// </summary>
/// <remarks>The waits use real time, because a test's fake clock would never advance during the startup.</remarks>
internal sealed partial class ReplicaActivator(ReplicaHost host, ReplicaServices services, Func<bool> isSiloActive)
{
    private const int FailuresBeforeWarning = 100;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);
    private int _failures;

    /// <summary>Starts activating the grain. Completes when the replica is open, or when that has taken too long.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        Task opened = Task.WhenAny(host.Holder.Opened, BackgroundWork.StartAsync(RunAsync));
        await opened.WaitAsync(NodeStages.ActivationTimeout, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync()
    {
        while (!host.Stopping.IsCancellationRequested)
        {
            if (isSiloActive())
            {
                await TryActivateAsync();
            }

            await Task.Delay(RetryDelay, host.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await host.Holder.Released.WaitAsync(host.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task TryActivateAsync()
    {
        try
        {
            await services.Peers.Get(host.Store, host.Self).GetStatusAsync(services.Envelope);
            _failures = 0;
        }
        catch (Exception exception)
        {
            _failures++;
            var level = _failures == FailuresBeforeWarning ? LogLevel.Warning : LogLevel.Debug;
            LogFailed(services.Logger, level, host.Store, exception.Message);
        }
    }

    [LoggerMessage(EventId = 66, Message = "Store {Store}: could not activate its grain on this silo; retrying: {Reason}. "
        + "Check that the silo's grain call filters pass the calls for which IsDoozerCall() is true.")]
    private static partial void LogFailed(ILogger logger, LogLevel level, string store, string reason);
}
