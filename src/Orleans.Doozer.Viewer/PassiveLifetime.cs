using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Viewer;

/// <summary>
/// Keeps an inner host from handling signals, which belong to the process. The default lifetime would stop that host before the
/// process's stop token is canceled, and the node would then report its own shutdown as an error.
/// </summary>
internal sealed class PassiveLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
