using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Creates a silo's views at its start, keeps them close to the store, and publishes their gauges.</summary>
internal sealed partial class SiloViews : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private const int LoggedDuplicates = 20;

    // Without queries, a view would fall out of the history, and the next query would have to load it again.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Meter _meter = new("Orleans.Doozer.Views");
    private readonly Lazy<Dictionary<ViewRegistration, ViewFollower>> _views;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    public SiloViews(IServiceProvider services, IEnumerable<ViewRegistration> registrations, ILogger<SiloViews> logger)
    {
        _time = DoozerClock.Of(services);
        _logger = logger;
        _views = new(() => Create(services, [.. registrations]));
        AddGauge("doozer.view.rows", "{row}", "Rows of a view.", static view => view.Table.Entries.Count);
        AddGauge("doozer.view.lag", "s", "Time since a view was last known to be current.", static view => view.Lag.TotalSeconds);
        AddGauge(
            "doozer.view.unreadable", "{state}", "States that a view cannot read.", static view => view.Table.Unreadable.Count);
    }

    /// <exception cref="OrleansConfigurationException">A registration is wrong.</exception>
    public IReadOnlyDictionary<ViewRegistration, ViewFollower> Views => _views.Value;

    public void Participate(ISiloLifecycle lifecycle)
    {
        // The unique keys must be in their storages before any grain is activated.
        lifecycle.Subscribe(nameof(SiloViews), ServiceLifecycleStage.First, _ => Task.FromResult(Views));
        lifecycle.Subscribe(nameof(SiloViews), ServiceLifecycleStage.Active, StartAsync, _ => _stopping.CancelAsync());
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _meter.Dispose();
        foreach (var view in _views.IsValueCreated ? _views.Value.Values.ToList() : [])
        {
            view.Dispose();
        }
    }

    private static Dictionary<ViewRegistration, ViewFollower> Create(IServiceProvider services, ViewRegistration[] registrations)
    {
        ViewRegistration.RequireDistinctNames(registrations);
        var views = registrations.ToDictionary(static each => each, each => each.Create(services));
        ViewRegistration.RequireSubclasses(registrations, ViewedState.ListGrainClasses(services));
        return views;
    }

    // An embedded store serves only after its silos have started, so the start does not wait for the views.
    private Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var view in Views.Values)
        {
            _ = BackgroundWork.StartAsync(() => FollowAsync(view, _stopping.Token));
        }

        return Task.CompletedTask;
    }

    private async Task FollowAsync(ViewFollower view, CancellationToken stopping)
    {
        var hadProblem = false;
        var collisions = 0;
        while (!stopping.IsCancellationRequested)
        {
            string? problem = null;
            try
            {
                var table = await view.CatchUpAsync(stopping).ConfigureAwait(false);
                problem = view.DescribeUnreadable(table);
                if (table.Collisions != collisions && view.DescribeDuplicates(table, LoggedDuplicates) is { } duplicates)
                {
                    LogDuplicates(_logger, duplicates);
                }

                collisions = table.Collisions;
            }
            catch (Exception exception) when (exception is DoozerUnavailableException || stopping.IsCancellationRequested)
            {
                // The client reports an outage, and each query and health check gets this exception too.
                LogNotCurrent(_logger, exception, view.Subject);
            }
            catch (Exception exception) when (exception is not OutOfMemoryException)
            {
                problem = $"{view.Subject} cannot read the store: {exception.Message}";
            }

            if (problem is not null && !hadProblem)
            {
                LogFailing(_logger, problem);
            }

            hadProblem = problem is not null;
            await Task.Delay(Interval, _time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void AddGauge(string name, string unit, string description, Func<ViewFollower, double> read)
    {
        _meter.CreateObservableGauge(name, Observe, unit, description);

        IEnumerable<Measurement<double>> Observe() => _views.IsValueCreated
            ? Views.Select(each => new Measurement<double>(read(each.Value), [new("doozer.view", each.Key.Name)]))
            : [];
    }

    [LoggerMessage(1, LogLevel.Error, "Queries or new unique keys fail, because {Problem}")]
    private static partial void LogFailing(ILogger logger, string problem);

    [LoggerMessage(2, LogLevel.Debug, "No round of {View} has completed")]
    private static partial void LogNotCurrent(ILogger logger, Exception exception, string view);

    [LoggerMessage(3, LogLevel.Error, "A unique key is violated: {Duplicates}.")]
    private static partial void LogDuplicates(ILogger logger, string duplicates);
}
