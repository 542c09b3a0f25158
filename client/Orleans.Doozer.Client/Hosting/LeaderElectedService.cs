using System.Diagnostics.CodeAnalysis;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>Holds the leadership for which a service scope was created.</summary>
internal sealed class CurrentLeadership
{
    public Leadership? Value { get; set; }
}

/// <summary>Records a call of <c>AddLeaderElectedService</c>.</summary>
internal sealed record ElectedService(string Election, Type Type);

/// <summary>A <see cref="LeaderElectedService{T}"/> of any type.</summary>
internal interface IElectedService
{
    /// <summary>Gets the application's class.</summary>
    Type ServiceType { get; }
}

/// <summary>Runs a service while this process is the leader, with a new instance for each term.</summary>
internal sealed partial class LeaderElectedService<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
    string election,
    IDoozer doozer,
    IServiceProvider services,
    IOptions<DoozerClientOptions> options,
    ILogger<T> logger,
    IHostApplicationLifetime? application = null,
    TimeProvider? time = null)
    : BackgroundService, IHostedLifecycleService, IClusterWorker, IElectedService
    where T : class, IHostedService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    // A service that stops at its deadline needs a moment to do so.
    private static readonly TimeSpan StopMargin = TimeSpan.FromSeconds(2);

    private readonly Lazy<WriteProbe> _probe = new(() => new(
        doozer,
        [
            new(WriteKind.Set, LockFile.LeaderPathOf(election)),
            new(WriteKind.Append, LockFile.PathOf(LockQueueFiles.ElectionPrefix + election)),
        ],
        time ?? TimeProvider.System));

    private readonly RepeatedFailures _failures = new(time ?? TimeProvider.System);
    private readonly TimeProvider _clock = DoozerClock.Of(services);
    private readonly StallMonitor _stalls = new(DoozerClock.Of(services), logger);
    private readonly TimeSpan _shutdownTimeout = ShutdownClock.ReadTimeout(services);
#pragma warning disable CA2213 // A service may outlive the host, and the source holds only memory.
    private readonly CancellationTokenSource _hostDeadline = new();
#pragma warning restore CA2213

    public Type ServiceType => typeof(T);

    private string StopProblem => $"this process cannot lead '{election}' again, because {typeof(T).Name} has not stopped; "
        + "make it observe its cancellation tokens and let StopAsync return when its work has ended, or restart the process";

    public async Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        if (_stalls.Describe() is { } stall)
        {
            return stall;
        }

        if (await _probe.Value.FindProblemAsync(cancellationToken).ConfigureAwait(false) is { } problem)
        {
            return $"this process cannot become the leader of '{election}': {problem}";
        }

        return _failures.Describe() is { } failures ? $"the leader-elected service of '{election}' {failures}" : null;
    }

    /// <summary>Rejects a wrong registration before the host starts any service, including one that must not run.</summary>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        var first = services.GetServices<ElectedService>().First(service => service.Election == election).Type;
        if (first != typeof(T))
        {
            throw new InvalidOperationException(
                $"AddLeaderElectedService: {first.Name} and {typeof(T).Name} are both elected as '{election}', so only one of "
                + "them would ever run. Give each a unique name.");
        }

        if (services.GetServices<IHostedService>().Any(service => service.GetType() == typeof(T)))
        {
            throw new InvalidOperationException(
                $"AddLeaderElectedService: {typeof(T).Name} would run in every process, not only in the one that leads "
                + $"'{election}', because it is registered with AddHostedService too. Delete that line.");
        }

        return Task.CompletedTask;
    }

    public override Task StartAsync(CancellationToken cancellationToken) =>
        EmptyContext.Run(() => base.StartAsync(cancellationToken));

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        if (cancellationToken.IsCancellationRequested)
        {
            // A host also waits for a service's reaction to the deadline. The leadership can then still be released.
            _ = _hostDeadline.CancelAsync();
            await (ExecuteTask ?? Task.CompletedTask).WaitAsync(StopMargin, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        WarnOfEarlyStop();

        // A stopping application keeps its leadership until this service is stopped, but does not campaign again.
        using var shutdown = CancellationTokenSource.CreateLinkedTokenSource(
            stoppingToken, application?.ApplicationStopping ?? default);
        while (!shutdown.IsCancellationRequested)
        {
            try
            {
                if (await TryCampaignAsync(shutdown.Token).ConfigureAwait(false) is { } leadership)
                {
                    await LeadAsync(leadership, shutdown.Token, stoppingToken).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (shutdown.IsCancellationRequested)
            {
                return;
            }
            catch (Exception exception)
            {
                // This process has resigned. The delay lets another process, where the service may work, become the leader.
                _failures.Add(exception);
                LogFailed(exception, election);
                await Task.Delay(RetryDelay, time ?? TimeProvider.System, shutdown.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private void WarnOfEarlyStop()
    {
        if (ServiceOrder.FindOvertaken(services.GetServices<IHostedService>(), this) is { } other)
        {
            var type = (other as IElectedService)?.ServiceType ?? other.GetType();
            LogStopsEarly(typeof(T).Name, type.Name);
        }
    }

    /// <summary>
    /// Campaigns for leadership, and returns null on failure. An outage needs no log entry or delay here, because the client
    /// has already logged it and waited.
    /// </summary>
    private async Task<Leadership?> TryCampaignAsync(CancellationToken stopping)
    {
        BackgroundWork.Enter();
        try
        {
            return await doozer.CampaignAsync(election, Encoding.UTF8.GetBytes(options.Value.Owner), stopping)
                .ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException)
        {
            return null;
        }
        catch (DoozerException exception)
        {
            LogCannotCampaign(election, exception.Message);
            await Task.Delay(RetryDelay, time ?? TimeProvider.System, stopping).ConfigureAwait(false);
            return null;
        }
    }

    private async Task LeadAsync(Leadership leadership, CancellationToken shutdown, CancellationToken stopping)
    {
        var held = leadership.MakeRevocable();
        using var term = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stopping);

        // A service that resigns loses its token too. As in a grain, this process then does not campaign again.
        using var work = CancellationTokenSource.CreateLinkedTokenSource(term.Token);
        leadership.OnResigning(() => _ = work.CancelAsync());
        AsyncServiceScope? scope = null;
        try
        {
            shutdown.ThrowIfCancellationRequested();
            LogLeads(election);
            scope = services.CreateAsyncScope();
            scope.Value.ServiceProvider.GetRequiredService<CurrentLeadership>().Value = leadership;
            await RunAsync(scope.Value, work, ReleaseEarlyAsync, term.Token, shutdown).ConfigureAwait(false);
            await Task.Delay(Timeout.Infinite, term.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!stopping.IsCancellationRequested)
            {
                LogLost(election);
            }
        }
        finally
        {
            await RevocableLock.RevokeAndReleaseAsync(held, ResignAsync).ConfigureAwait(false);
        }

        Task ReleaseEarlyAsync() => RevocableLock.RevokeAndReleaseAsync(held, leadership.DisposeAsync);

        async ValueTask ResignAsync()
        {
            // A scope that has injected the leadership disposes it, so closing the scope is part of the release.
            await using var resigning = leadership.ConfigureAwait(false);
            if (scope is { } created)
            {
                using var watch = _stalls.Watch(StopProblem, StallMonitor.WorkLimit);
                await created.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task RunAsync(
        AsyncServiceScope scope, CancellationTokenSource work, Func<Task> resign, CancellationToken term,
        CancellationToken shutdown)
    {
        var limit = _shutdownTimeout + StopMargin;
        if (_shutdownTimeout == Timeout.InfiniteTimeSpan)
        {
            limit = StallMonitor.WorkLimit;
        }

        using var watch = _stalls.WatchAfter(StopProblem, limit, term, work.Token);
        var limits = new StopLimits(_shutdownTimeout, _clock, shutdown, _hostDeadline.Token);
        var instance = new ElectedInstance(ActivatorUtilities.CreateInstance<T>(scope.ServiceProvider), limits, logger);
        try
        {
            await instance.RunAsync(work.Token, term).ConfigureAwait(false);
        }
        finally
        {
            // After a failure, the work is not canceled yet.
            _ = work.CancelAsync();
            await instance.StopAsync(resign, scope).ConfigureAwait(false);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "This process leads '{Election}'; the service starts.")]
    private partial void LogLeads(string election);

    [LoggerMessage(2, LogLevel.Warning,
        "This process no longer leads '{Election}'; the service has stopped, and another process may run it.")]
    private partial void LogLost(string election);

    [LoggerMessage(4, LogLevel.Warning, "Cannot campaign in the election '{Election}'; retrying: {Reason}")]
    private partial void LogCannotCampaign(string election, string reason);

    [LoggerMessage(7, LogLevel.Warning,
        "{Service} will be stopped before {Other} has stopped, so it can miss that service's last work. Both are registered "
        + "before Orleans, and a leader-elected service stops before Orleans does. To keep the host's order, call UseOrleans or "
        + "UseOrleansClient first.")]
    private partial void LogStopsEarly(string service, string other);

    [LoggerMessage(3, LogLevel.Error, "The service of '{Election}' failed; another process may become the leader.")]
    private partial void LogFailed(Exception exception, string election);
}
