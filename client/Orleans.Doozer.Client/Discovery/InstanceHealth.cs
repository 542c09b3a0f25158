using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>Polls the health checks that decide whether this instance is announced.</summary>
internal sealed class InstanceHealth(IServiceProvider services, AnnouncementOptions options, TimeProvider time)
{
    // This is the default of .NET's health check publishers.
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(30);

    private readonly HashSet<string> _ignored = [.. services.GetServices<ClusterHealthCheck>().Select(check => check.Name)];
    private readonly HealthCheckService _checks = services.GetService<HealthCheckService>()
        ?? throw new InvalidOperationException("WithdrawWhenUnhealthy needs health checks, and this application has none. "
            + "Add services.AddHealthChecks(), with the checks that an instance must pass to receive calls.");

    private Task _lastStart = Task.CompletedTask;

    /// <summary>Runs the checks, and returns which of them failed, or null if none did.</summary>
    public async Task<string?> FindFailureAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(CheckTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            // A check may ignore its cancellation token, and the application's predicate may block. Blocked threads must not
            // pile up, but a check that hangs once, as on a half-open connection, must not withdraw the instance for good.
            var token = either.Token;
            await _lastStart.WaitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            token.ThrowIfCancellationRequested();
            var checking = Task.Factory.StartNew(
                () => _checks.CheckHealthAsync(Counts, token), token, TaskCreationOptions.None, TaskScheduler.Default);
            _lastStart = checking;
            var report = await checking.Unwrap().WaitAsync(token).ConfigureAwait(false);
            string[] failed = [.. report.Entries.Where(IsUnhealthy).Select(entry => entry.Key)];
            return failed.Length == 0 ? null : $"these health checks fail: {string.Join(", ", failed)}";
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"the health checks did not complete within {CheckTimeout.TotalSeconds} s";
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            // The service passes on an exception from a check's constructor, which must not stop the application.
            return $"the health checks cannot run: {exception.Message}";
        }
    }

    /// <summary>Waits for the next run of the checks.</summary>
    public Task PauseAsync(CancellationToken stop) => Task.Delay(options.HealthCheckInterval, time, stop);

    private static bool IsUnhealthy(KeyValuePair<string, HealthReportEntry> run) => run.Value.Status == HealthStatus.Unhealthy;

    private bool Counts(HealthCheckRegistration check) =>
        !_ignored.Contains(check.Name) && options.HealthCheckPredicate?.Invoke(check) != false;
}
