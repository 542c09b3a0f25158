namespace Doozer.Silo;

/// <summary>
/// Keeps the silo's host from handling signals. The default lifetime would stop the silo before the process's stop token is
/// canceled, and the node would then report its own shutdown as an error.
/// </summary>
internal sealed class PassiveLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
