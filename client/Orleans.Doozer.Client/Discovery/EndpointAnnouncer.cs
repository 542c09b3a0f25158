using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>A service name and its address. A null address stands for the server's listen addresses.</summary>
internal sealed record Announcement(string Service, Uri? Address);

/// <summary>Keeps this process's addresses registered in the store while its server is listening.</summary>
internal sealed partial class EndpointAnnouncer(
    Announcement announcement,
    IDoozer doozer,
    IServiceProvider services,
    IOptions<DoozerClientOptions> options,
    ILogger<EndpointAnnouncer> logger,
    IHostApplicationLifetime? application = null)
    : BackgroundService, IHostedLifecycleService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private readonly string _service = announcement.Service;

    // The path is reused after a lost lease, so that clients do not discover this process twice.
    private readonly string _path =
        DoozerPath.Combine(ServiceFiles.DirectoryOf(announcement.Service), Guid.NewGuid().ToString("N"));

    public override Task StartAsync(CancellationToken cancellationToken) =>
        announcement.Address is null && ServiceAddress.FindServer(services) is null
            ? throw new InvalidOperationException(
                "This application has no web server whose address could be announced. Specify the address: "
                + $"AnnounceDoozerEndpoint(\"{_service}\", new Uri(\"http://10.0.0.7:5000\")).")
            : base.StartAsync(cancellationToken);

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Withdraws the addresses. The host awaits this method before it stops its server.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            stoppingToken, application?.ApplicationStopping ?? default);
        if (!await ApplicationStart.WaitAsync(application, ending.Token).ConfigureAwait(false))
        {
            return;
        }

        var addresses = announcement.Address is { } given
            ? [given]
            : ServiceAddress.GetServerAddresses(ServiceAddress.FindServer(services)!);
        if (addresses.Count == 0)
        {
            LogWaiting(_service, "its server has no address that clients can call");
            return;
        }

        if (!Uri.TryCreate($"http://{_service}/", UriKind.Absolute, out var uri)
            || !uri.Host.Equals(_service, StringComparison.OrdinalIgnoreCase))
        {
            LogWaiting(_service, "the name is not a valid host name; use letters, digits, '-' and '.'");
        }

        string? lastError = null;
        while (!ending.IsCancellationRequested)
        {
            try
            {
                await AnnounceAsync(addresses, ending.Token).ConfigureAwait(false);
            }
            catch (Exception exception)
                when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException or DoozerTooLateException)
            {
                // The client logs the outage. If the store was replaced, the next iteration announces the addresses there.
            }
            catch (DoozerException exception)
            {
                if (lastError != exception.Message)
                {
                    LogWaiting(_service, lastError = exception.Message);
                }

                await Task.Delay(RetryDelay, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException) when (ending.IsCancellationRequested)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Registers the addresses until this process stops serving, its lease is lost, or another client changes the files.
    /// </summary>
    private async Task AnnounceAsync(IReadOnlyList<Uri> addresses, CancellationToken stopping)
    {
        var lease = await doozer.TakeLeaseAsync(options.Value.LeaseTime, stopping).ConfigureAwait(false);
        await using var ending = lease.ConfigureAwait(false);
        var transaction = doozer.Transaction();
        for (var i = 0; i < addresses.Count; i++)
        {
            transaction.Set(i == 0 ? _path : $"{_path}-{i}", addresses[i].OriginalString, lease.Id);
        }

        var announced = await transaction.CommitAsync(stopping).ConfigureAwait(false);
        LogAnnounced(_service, string.Join(", ", addresses));
        using var stoppedOrLost = CancellationTokenSource.CreateLinkedTokenSource(stopping, lease.Lost);
        try
        {
            await doozer.WaitAsync(_path + "*", announced.Revision.Next, stoppedOrLost.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stoppedOrLost.IsCancellationRequested)
        {
            // Either the process is stopping, or the lease was lost and the caller retries with a new one.
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Announced the service '{Service}' at {Address}.")]
    private partial void LogAnnounced(string service, string address);

    [LoggerMessage(2, LogLevel.Warning, "Clients cannot discover this process as '{Service}': {Reason}")]
    private partial void LogWaiting(string service, string reason);
}
