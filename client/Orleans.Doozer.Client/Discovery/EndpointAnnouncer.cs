using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>A service name and its address. A null address stands for the server's listen addresses.</summary>
internal sealed record Announcement(string Service, Uri? Address, AnnouncementOptions Options);

/// <summary>Announces this process while its server is listening and, optionally, while it is healthy.</summary>
internal sealed partial class EndpointAnnouncer(
    Announcement announcement,
    IDoozer doozer,
    IServiceProvider services,
    IOptions<DoozerClientOptions> options,
    ILogger<EndpointAnnouncer> logger,
    IHostApplicationLifetime? application = null,
    TimeProvider? time = null)
    : BackgroundService, IHostedLifecycleService, IClusterWorker
{
    private readonly string _service = announcement.Service;
    private readonly EndpointRegistration _registration =
        new(announcement.Service, doozer, options.Value, DoozerClock.Of(services), logger);

    private readonly StallMonitor _stalls = new(DoozerClock.Of(services), logger);
    private InstanceHealth? _health;

    private string NotAnnounced => $"the service '{_service}' is not announced";

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        if (announcement.Address is null && ServiceAddress.FindServer(services) is null)
        {
            throw new InvalidOperationException(
                "This application has no web server whose address could be announced. Specify the address: "
                + $"AnnounceDoozerEndpoint(\"{_service}\", new Uri(\"http://10.0.0.7:5000\")).");
        }

        if (announcement.Options.WithdrawWhenUnhealthy)
        {
            _health = new(services, announcement.Options, time ?? TimeProvider.System);
        }

        return base.StartAsync(cancellationToken);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Withdraws the addresses. The host awaits this method before it stops its server.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        if (_registration.Problem is { } problem)
        {
            return Task.FromResult<string?>($"{NotAnnounced}: {problem}");
        }

        return _stalls.FindProblemAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            stoppingToken, application?.ApplicationStopping ?? default);
        if (!await ApplicationStart.WaitAsync(application, _stalls, NotAnnounced, ending.Token).ConfigureAwait(false))
        {
            return;
        }

        var listening = announcement.Address is null
            ? ServiceAddress.GetListenAddresses(ServiceAddress.FindServer(services)!)
            : [];
        var addresses = announcement.Address is { } given
            ? [given]
            : ServiceAddress.ToReachable(listening, ServiceAddress.FindOwnHost);
        if (addresses.Count == 0)
        {
            _registration.Report("its server has no address that clients can call");
            return;
        }

        if (!Uri.TryCreate($"http://{_service}/", UriKind.Absolute, out var uri)
            || !uri.Host.Equals(_service, StringComparison.OrdinalIgnoreCase))
        {
            var bad = DoozerPath.FindBadCharacter(_service, each => char.IsAsciiLetterOrDigit(each) || each is '-' or '.');
            var cause = bad is null ? "" : $", because it contains {bad}";
            _registration.Report($"the name is not a valid host name{cause}; use letters, digits, '-' and '.'");
        }

        try
        {
            var announcing = _health is null
                ? KeepAsync(addresses, ending.Token)
                : FollowHealthAsync(_health, addresses, ending.Token);
            await Task.WhenAll(announcing, WarnAsync(listening, addresses, ending.Token)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The application is stopping, and the addresses are withdrawn.
        }
    }

    // Only the registration is background work. The health checks are the application's, and keep the context of its start.
    private Task KeepAsync(IReadOnlyList<Uri> addresses, CancellationToken stop) =>
        BackgroundWork.Run(() => _registration.KeepAsync(addresses, stop));

    private async Task WarnAsync(IReadOnlyList<string> listening, IReadOnlyList<Uri> addresses, CancellationToken stop)
    {
        if (announcement.Address is not null)
        {
            return;
        }

        foreach (var warning in AnnouncementWarnings.OfPorts(_service, addresses))
        {
            LogDoubtful(_service, warning);
        }

        // A name lookup may not be cancelable, and must not delay the host's stop.
        var routes = await ClusterRoutes.FindAsync(doozer, services, logger, stop).WaitAsync(stop).ConfigureAwait(false);
        if (AnnouncementWarnings.OfRoute(_service, listening, addresses, routes) is { } mismatch)
        {
            LogDoubtful(_service, mismatch);
        }
    }

    private async Task FollowHealthAsync(InstanceHealth health, IReadOnlyList<Uri> addresses, CancellationToken stop)
    {
        string? reported = null;
        while (true)
        {
            var failure = await health.FindFailureAsync(stop).ConfigureAwait(false);
            if (failure is null)
            {
                reported = null;
                failure = await ServeWhileHealthyAsync(health, addresses, stop).ConfigureAwait(false);
            }

            if (failure != reported)
            {
                LogWithdrawn(_service, failure);
                reported = failure;
            }

            await health.PauseAsync(stop).ConfigureAwait(false);
        }
    }

    private async Task<string> ServeWhileHealthyAsync(InstanceHealth health, IReadOnlyList<Uri> addresses, CancellationToken stop)
    {
        using var withdrawal = new CancellationTokenSource();
        var keeping = KeepAsync(addresses, withdrawal.Token);
        try
        {
            string? failure = null;
            while (failure is null)
            {
                await health.PauseAsync(stop).ConfigureAwait(false);
                failure = await health.FindFailureAsync(stop).ConfigureAwait(false);
            }

            return failure;
        }
        finally
        {
            await withdrawal.CancelAsync().ConfigureAwait(false);
            await keeping.ConfigureAwait(false);
        }
    }

    [LoggerMessage(3, LogLevel.Warning, "This process is withdrawn from the service '{Service}' until it is healthy: {Reason}")]
    private partial void LogWithdrawn(string service, string reason);

    [LoggerMessage(4, LogLevel.Warning, "Calls to the service '{Service}' may fail, because {Reason}.")]
    private partial void LogDoubtful(string service, string reason);
}
