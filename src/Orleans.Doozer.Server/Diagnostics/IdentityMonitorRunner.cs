using Orleans.Doozer.Clustering;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Server;

/// <summary>Runs the identity monitor while the node waits or serves, and stops the node at the monitor's request.</summary>
internal sealed class IdentityMonitorRunner : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    public IdentityMonitorRunner(RegisterNode register, NodeFault fault) => _running = RunAsync(register, fault);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
    }

    private async Task RunAsync(RegisterNode register, NodeFault fault)
    {
        // A claim or a successor's answer can stop the node in the middle of a periodic check.
        var monitoring = register.MonitorIdentityAsync(_stopping.Token);
        await Task.WhenAny(monitoring, register.Stopped);
        if (register.Stopped.IsCompleted)
        {
            fault.Report(await register.Stopped);
        }
        else if (monitoring.Exception is { } failure)
        {
            fault.Report(failure.GetBaseException());
        }

        await monitoring.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
