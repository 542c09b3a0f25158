using Microsoft.Extensions.Logging;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Server;

/// <summary>
/// Stops an embedded silo, as doozerd stops, when it meets the cluster that has replaced its own. It needs the membership
/// register, and does nothing with another membership provider.
/// </summary>
internal sealed partial class EmbeddedIdentityMonitor(
    NodeFault fault, NodeIdentity identity, NodeSettings settings, IStoreNodes stores, ILogger<EmbeddedIdentityMonitor> logger,
    RegisterNode? register = null)
    : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    // The register starts at the first stage.
    private const int Stage = ServiceLifecycleStage.First + 1;
    private IdentityMonitorRunner? _runner;
    private volatile IStoreNode? _store;

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(EmbeddedIdentityMonitor), Stage, Start, _ => DisposeAsync().AsTask());
        lifecycle.Subscribe(nameof(ClusterAge), ServiceLifecycleStage.Active, _ =>
        {
            _store = stores.Get(settings.Stores[0]);
            return Task.CompletedTask;
        });
    }

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _runner, null)?.DisposeAsync() ?? ValueTask.CompletedTask;

    private Task Start(CancellationToken cancellationToken)
    {
        if (register is not null)
        {
            // An application that handles claims itself keeps that decision.
            if (register.Options.Displaces is null)
            {
                var isNew = identity.ClusterId is null;
                register.Options.ClusterAge = () =>
                    ClusterAge.Of(_store is { HasJoined: true } store ? store.Current : null, isNew, TimeProvider.System);
            }

            fault.Reported += LogConflict;
            _runner = new(register, fault);
        }

        return Task.CompletedTask;
    }

    private void LogConflict(Exception reason)
    {
        if (reason is RegisterConfigurationException)
        {
            LogStopping(reason.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Critical, "Stopping the application. {Reason}")]
    private partial void LogStopping(string reason);
}
