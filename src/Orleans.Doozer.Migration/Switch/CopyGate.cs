using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer.Migration;

/// <summary>
/// Fails the calls of moved storages and reminders, and the silo's readiness, until it has read the marker of a finished copy.
/// Once it has opened, it reads nothing more.
/// </summary>
/// <param name="silo">The silo's services.</param>
/// <param name="movesData">Determines whether the silo has any storage or reminders that need a copy.</param>
/// <param name="isOpen">Whether the silo may serve without a finished copy.</param>
internal sealed class CopyGate(IServiceProvider silo, Func<bool> movesData, bool isOpen) : IHealthCheck
{
    public const string Setting = "StartWithoutCopy";

    private volatile bool _isOpen = isOpen;

    public bool IsOpen => _isOpen;

    public Task RunAsync(Func<Task> call, CancellationToken cancellationToken) =>
        _isOpen ? call() : CheckAndRunAsync(call, cancellationToken);

    /// <exception cref="OrleansException">The copy has not finished.</exception>
    public Task PassAsync() => RunAsync(() => Task.CompletedTask, CancellationToken.None);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (_isOpen || !movesData())
        {
            return HealthCheckResult.Healthy();
        }

        try
        {
            var refusal = await TryOpenAsync(cancellationToken);
            return refusal is null ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(refusal);
        }
        catch (DoozerException exception)
        {
            return HealthCheckResult.Unhealthy($"The marker of the copy has not been read yet: {exception.Message}");
        }
    }

    private async Task CheckAndRunAsync(Func<Task> call, CancellationToken cancellationToken)
    {
        // The call serializes the grain's state, so it must continue on the grain's scheduler.
        if (await TryOpenAsync(cancellationToken).ConfigureAwait(true) is { } refusal)
        {
            throw new OrleansException(refusal);
        }

        await call();
    }

    /// <summary>Opens the gate if the copy has finished, and otherwise returns the reason why it stays closed.</summary>
    private async Task<string?> TryOpenAsync(CancellationToken cancellationToken)
    {
        var status = await CopyStatus.ReadAsync(silo, cancellationToken);
        if (status.Stage != CopyStage.Finished)
        {
            return $"{status.Message} To serve the store as it is, as in a new environment or a test, set {Setting}=true.";
        }

        _isOpen = true;
        return null;
    }
}
