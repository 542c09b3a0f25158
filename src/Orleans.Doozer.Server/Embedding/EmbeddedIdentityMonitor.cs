using Microsoft.Extensions.Logging;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Server;

/// <summary>
/// Stops an embedded silo, as doozerd stops, when it meets the cluster that has replaced its own. It needs the membership
/// register, and does nothing with another membership provider.
/// </summary>
internal sealed partial class EmbeddedIdentityMonitor(
    NodeFault fault, ILogger<EmbeddedIdentityMonitor> logger, RegisterNode? register = null)
    : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    // The register starts at the first stage.
    private const int Stage = ServiceLifecycleStage.First + 1;
    private IdentityMonitorRunner? _runner;

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(EmbeddedIdentityMonitor), Stage, Start, _ => DisposeAsync().AsTask());

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _runner, null)?.DisposeAsync() ?? ValueTask.CompletedTask;

    private Task Start(CancellationToken cancellationToken)
    {
        if (register is not null)
        {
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
