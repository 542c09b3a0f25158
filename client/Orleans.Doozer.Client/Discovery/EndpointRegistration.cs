using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Keeps the files of one instance of a service in the store.</summary>
/// <remarks>
/// Only the store decides that the lease has expired. After an outage, the new leader restarts every TTL, so the files of a live
/// instance stay in place.
/// </remarks>
internal sealed partial class EndpointRegistration(
    string service, IDoozer doozer, DoozerClientOptions options, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    // The path is reused after a lost lease, so that clients do not discover this process twice.
    private readonly string _path = DoozerPath.Combine(ServiceFiles.DirectoryOf(service), Guid.NewGuid().ToString("N"));
    private volatile string? _problem;

    /// <summary>Gets why the cluster rejected the last attempt, or null if it did not.</summary>
    public string? Problem => _problem;

    /// <summary>Keeps the addresses registered until <paramref name="stop"/> is canceled, and then withdraws them.</summary>
    public async Task KeepAsync(IReadOnlyList<Uri> addresses, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var lease = await Lease.AcquireAsync(doozer, options.LeaseTime, options.Owner, time, stop, expiresLocally: false)
                    .ConfigureAwait(false);
                await using var revoking = lease.ConfigureAwait(false);
                using var stoppedOrLost = CancellationTokenSource.CreateLinkedTokenSource(stop, lease.Lost);
                await KeepAsync(addresses, lease.Id, stoppedOrLost.Token).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is OperationCanceledException || IsTransient(exception))
            {
                // The process is stopping, the lease has expired, or there is an outage, which the client logs.
            }
            catch (DoozerException exception)
            {
                Report(exception.Message);
                await Task.Delay(RetryDelay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Records and logs why clients cannot discover this process.</summary>
    public void Report(string problem)
    {
        if (_problem != problem)
        {
            LogUndiscoverable(service, problem);
        }

        _problem = problem;
    }

    private static bool IsTransient(Exception exception) =>
        exception is DoozerUnavailableException or DoozerOutcomeUnknownException or DoozerTooLateException;

    /// <summary>Writes the files, and writes them again whenever they may have changed.</summary>
    private async Task KeepAsync(IReadOnlyList<Uri> addresses, LeaseId lease, CancellationToken stop)
    {
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            var transaction = doozer.If(lease.Path).Exists();
            for (var i = 0; i < addresses.Count; i++)
            {
                transaction.Set(i == 0 ? _path : $"{_path}-{i}", addresses[i].OriginalString, lease);
            }

            try
            {
                var announced = await transaction.CommitAsync(stop).ConfigureAwait(false);
                if (!announced.Succeeded)
                {
                    return;
                }

                _problem = null;
                LogAnnounced(service, string.Join(", ", addresses));
                await doozer.WaitAsync(_path + "*", announced.Revision.Next, stop).ConfigureAwait(false);
            }
            catch (Exception exception) when (IsTransient(exception))
            {
                // The client logs the outage. The lease is kept, because revoking it would delete the files.
            }
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Announced the service '{Service}' at {Address}.")]
    private partial void LogAnnounced(string service, string address);

    [LoggerMessage(2, LogLevel.Warning, "Clients cannot discover this process as '{Service}': {Reason}")]
    private partial void LogUndiscoverable(string service, string reason);
}
