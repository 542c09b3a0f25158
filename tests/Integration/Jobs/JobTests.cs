using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests jobs against a real store. The tests trigger runs manually, so the time of day does not matter.</summary>
[Trait(Tier.Name, Tier.Ci)]
public abstract class JobTests(SharedCluster shared) : IAsyncLifetime
{
    private const string Never = "0 0 1 1 *";
    private readonly string _name = SharedCluster.NewDirectory()[1..];
    private readonly List<IHost> _hosts = [];
    private readonly LogLines _log = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }

        _log.Dispose();
    }

    [Fact]
    public async Task Job_OfTwoProcesses_RunsOnceInItsOwnScopeAndRecordsItsCompletion()
    {
        var runs = new List<ScheduledRun>();
        for (var i = 0; i < 2; i++)
        {
            await StartAsync(async (run, stopping) =>
            {
                Assert.True((await run.Transaction().Set($"/{_name}", "done"u8.ToArray()).CommitAsync(stopping)).Succeeded);
                Assert.NotNull(run.Services.GetRequiredService<IDoozer>());
                runs.Add(run);
            });
        }

        var result = await RunAsync();

        Assert.Equal((0, 1, _name), (runs.Single().Count, runs[0].Attempt, runs[0].Job));
        Assert.Null(result.Error);
        Assert.False((await runs[0].Transaction().Delete($"/{_name}").CommitAsync()).Succeeded);
        Assert.Equal("done", (await shared.Client.GetAsync($"/{_name}")).Text());
    }

    /// <summary>After an outage the job would start, lose its claim immediately and start a second time.</summary>
    [Theory]
    [InlineData(6, true)]
    [InlineData(36, false)]
    public async Task Claim_WithAOneHourLease_IsReleasedIfTheGrantWasSlow(int minutes, bool isKept)
    {
        var state = new JobState { Plan = new(Never, "UTC") };
        var created = await shared.Client.CreateAsync(JobFiles.StateOf(_name), state.Format());
        var step = new JobStep.Run(_name, created.Value, state);
        await using var claim = await JobClaim.TryAcquireAsync(
            shared.Client, step, DateTimeOffset.UtcNow, TimeSpan.FromHours(1), "me",
            new LateClock(TimeSpan.FromMinutes(minutes)), default);

        Assert.Equal(isKept, claim is not null);
        Assert.Equal(isKept, await shared.Client.GetAsync(JobFiles.ClaimOf(_name)) is not null);
    }

    [Fact]
    public async Task End_ClaimBelongsToAnotherProcess_FailsWithoutRetrying()
    {
        var state = JobRules.RequestRun(new JobState { Plan = new(Never, "UTC") }, DateTimeOffset.UtcNow)!;
        var created = await shared.Client.CreateAsync(JobFiles.StateOf(_name), state.Format());
        await using var first = await TakeAsync(created);
        await shared.Client.DeleteAsync(JobFiles.ClaimOf(_name), first.Token);
        await using var second = await TakeAsync(first.Revision);

        Assert.False(await first.TryCompleteAsync(new(state.Turn!, default, default, "first", null)).WaitAsync(TestTimes.Hang));
        Assert.True(await second.TryCompleteAsync(new(state.Turn!, default, default, "second", null)));

        async Task<JobClaim> TakeAsync(Revision revision) => (await JobClaim.TryAcquireAsync(
            shared.Client, new(_name, revision.Value, state), default, TestCluster.LongLease,
            "me", TimeProvider.System, default))!;
    }

    /// <summary>A process repeats a completion whose outcome is unknown.</summary>
    [Fact]
    public async Task End_RepeatedAfterALaterRun_IsRecognizedAsRecorded()
    {
        var idle = new JobState { Plan = new(Never, "UTC") };
        var created = await shared.Client.CreateAsync(JobFiles.StateOf(_name), idle.Format());
        await using var first = await TakeAsync(idle, created, DateTimeOffset.UnixEpoch);
        var end = new JobAttempt(first.State.Turn!, default, default, "first", null);
        Assert.True(await first.TryCompleteAsync(end));
        var completed = await shared.Client.StatAsync(JobFiles.StateOf(_name));
        await using var second = await TakeAsync(first.State, completed.Revision, DateTimeOffset.UnixEpoch.AddHours(1));
        Assert.True(await second.TryCompleteAsync(new(second.State.Turn!, default, default, "second", null)));

        Assert.True(await first.TryCompleteAsync(end));

        async Task<JobClaim> TakeAsync(JobState state, Revision revision, DateTimeOffset now) => (await JobClaim.TryAcquireAsync(
            shared.Client, new(_name, revision.Value, JobRules.RequestRun(state, now)!), now, TestCluster.LongLease,
            "me", TimeProvider.System, default))!;
    }

    [Fact]
    public async Task Job_Throws_IsReportedAsFailedAndNotRepeated()
    {
        using var measured = Measure();
        var host = await StartAsync((_, _) => throw new InvalidOperationException("no paper"));

        await RunAsync();

        Assert.Equal("InvalidOperationException: no paper", Assert.Single(await shared.Store.WaitForJobAsync(_name)).Error);
        await shared.Cluster.UntilAsync(() => ReportsTheFailure(Check(host)), "the health check did not report the job");
        Assert.Equal("System.InvalidOperationException", Assert.Single(measured.Of("doozer.job.duration")).Error);

        bool ReportsTheFailure(string health) => health.StartsWith($"Degraded: {_name} failed", StringComparison.Ordinal)
            && health.EndsWith("InvalidOperationException: no paper", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Job_IsDueAgainWhileRunning_IsReportedAsLate()
    {
        using var measured = Measure();
        var host = await StartAsync((_, stopping) => Task.Delay(Timeout.Infinite, stopping));
        using var abandon = new CancellationTokenSource();
        var running = RunAsync(abandon.Token);
        var begun = await FollowAsync(state => state?.Turn?.Attempt == 1);

        // The process's estimate of the store's time can lag behind this clock, so the delay must not be at a bound of its range.
        var due = JobState.Parse(begun.Value.Span)! with { Next = DateTimeOffset.UtcNow.AddSeconds(-125) };
        await shared.Client.SetAsync(begun.Path, due.Format(), begun.Revision);

        await shared.Cluster.UntilAsync(
            () => Check(host).StartsWith($"Degraded: {_name} is late: ", StringComparison.Ordinal),
            "the health check did not report the job");
        Assert.InRange(measured.Of("doozer.job.delay").Single().Value, 120, 180);
        await abandon.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Job_ItsProcessStops_ResumesInAnotherProcessImmediately(bool wrapsCancellation)
    {
        var begun = new TaskCompletionSource();
        var first = await StartAsync((_, stopping) =>
        {
            begun.TrySetResult();
            return WaitForCancellationAsync(wrapsCancellation, stopping);
        });
        var running = RunAsync();
        await begun.Task.WaitAsync(TestTimes.Hang);
        var again = new TaskCompletionSource<ScheduledRun>();
        await StartAsync((run, _) =>
        {
            again.SetResult(run);
            return Task.CompletedTask;
        });

        // Its lease would last for an hour.
        await first.StopAsync();

        Assert.Equal(2, (await again.Task.WaitAsync(TestTimes.Hang)).Attempt);
        await running;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Job_TimesOut_IsReportedAndFails(bool wrapsCancellation)
    {
        await StartAsync(
            (_, stopping) => WaitForCancellationAsync(wrapsCancellation, stopping),
            options => options.TimeLimit = TimeSpan.FromMilliseconds(1));

        Assert.Equal("exceeded the time limit of 00:00:00.0010000", (await RunAsync()).Error);
    }

    [Fact]
    public async Task Job_IgnoresItsTimeLimit_IsReportedKeepsItsClaimAndFails()
    {
        var hung = new TaskCompletionSource();
        var host = await StartAsync((_, _) => hung.Task, options => options.TimeLimit = TimeSpan.FromMilliseconds(1));

        var running = RunAsync();

        await _log.UntilAsync(line => line.Contains("has exceeded its time limit", StringComparison.Ordinal));
        await shared.Cluster.UntilAsync(
            () => Check(host).StartsWith($"Degraded: {_name} is still running", StringComparison.Ordinal),
            "the health check did not report the job");
        Assert.NotNull(await shared.Client.GetAsync(JobFiles.ClaimOf(_name)));
        hung.SetResult();
        Assert.StartsWith("exceeded the time limit", (await running).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Job_FailsOnce_IsRetriedAndKeepsTheInnerException()
    {
        var failure = new InvalidOperationException("no report", new IOException("no paper"));
        await StartAsync((run, _) => run.Attempt == 1 ? throw failure : Task.CompletedTask, options =>
        {
            options.MaxRetries = 1;
            options.RetryDelay = TimeSpan.FromMilliseconds(1);
        });

        await RunAsync();

        var history = JobState.Parse((await FollowAsync(state => state?.Last?.Turn.Attempt == 2)).Value.Span)!.History!;
        Assert.Equal([null, "InvalidOperationException: no report ---> IOException: no paper"], history.Select(run => run.Error));
        Assert.Contains(nameof(Job_FailsOnce_IsRetriedAndKeepsTheInnerException), history[1].Exception, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Job_HostIsStartedWithinARequest_RunsWithoutItsContext()
    {
        object? tenant = "no run";
        RequestContext.Set("tenant", "acme");
        await StartAsync((_, _) => Task.FromResult(tenant = RequestContext.Get("tenant")));

        await RunAsync();

        Assert.Null(tenant);
    }

    [Fact]
    public async Task Job_ApplicationFailsToStart_NeverStoresItsSchedule()
    {
        var before = await shared.Client.RevisionAsync();
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddSingleton<ILoggerFactory>(_log).AddSingleton(shared.Client);
        builder.Services.AddScheduledJob(_name, "0 6 1 * *", (_, _) => Task.CompletedTask);
        using var host = builder.Build();
        await host.Services.GetRequiredService<JobService>().StartAsync(default);

        await StartAsync((_, _) => Task.CompletedTask);
        await RunAsync();

        Assert.Equal(Never, JobState.Parse((await FollowAsync(state => state is not null)).Value.Span)!.Plan.Cron);
        var first = await shared.Client.WaitAsync(JobFiles.StateOf(_name), before.Next);
        Assert.Equal(Never, JobState.Parse(first.Value.Span)!.Plan.Cron);
    }

    [Fact]
    public async Task Job_ApplicationStartsSlowly_WarnsAndIsDegradedUntilItHasStarted()
    {
        var time = new FakeTimeProvider();
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddSingleton<ILoggerFactory>(_log).AddSingleton(shared.Client).AddSingleton<TimeProvider>(time);
        builder.Services.AddScheduledJob(_name, Never, (_, _) => Task.CompletedTask);
        using var host = builder.Build();
        var (jobs, check) = (host.Services.GetRequiredService<JobService>(), new JobHealthCheck(host.Services));
        await jobs.StartAsync(default);
        Assert.Equal(HealthStatus.Healthy, (await check.CheckHealthAsync(new())).Status);

        // The service creates its timer on another thread.
        var warned = _log.UntilAsync(line => line.Contains("No job runs", StringComparison.Ordinal)
            && line.Contains("starting after 30 s", StringComparison.Ordinal));
        while (!warned.IsCompleted)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        await warned;
        Assert.Equal(HealthStatus.Degraded, (await check.CheckHealthAsync(new())).Status);

        ((ApplicationLifetime)host.Services.GetRequiredService<IHostApplicationLifetime>()).NotifyStarted();
        await FollowAsync(state => state is not null);
        Assert.Equal(HealthStatus.Healthy, (await check.CheckHealthAsync(new())).Status);
        await jobs.StopAsync(default);
    }

    [Fact]
    public async Task Job_OfTwoApplications_IsReportedToBoth()
    {
        await StartAsync((_, _) => Task.CompletedTask, application: "Shop");
        await FollowAsync(state => state is not null);

        await StartAsync((_, _) => Task.CompletedTask, application: "Billing");

        await UntilReportedAsync("Billing (Production) and Shop (Production)");
        await UntilReportedAsync("Shop (Production) and Billing (Production)");

        Task UntilReportedAsync(string applications) => _log.UntilAsync(line =>
            line.Contains(applications, StringComparison.Ordinal) && line.Contains($"job '{_name}'", StringComparison.Ordinal));
    }

    private static async Task WaitForCancellationAsync(bool wrapsCancellation, CancellationToken stopping)
    {
        try
        {
            await Task.Delay(Timeout.Infinite, stopping);
        }
        catch (OperationCanceledException exception) when (wrapsCancellation)
        {
            throw new AggregateException(exception);
        }
    }

    private static string Check(IHost host)
    {
        var entry = host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()
            .GetAwaiter().GetResult().Entries.Single().Value;
        return $"{entry.Status}: {entry.Description}";
    }

    private async Task<IHost> StartAsync(
        Func<ScheduledRun, CancellationToken, Task> job, Action<ScheduledJobOptions>? configure = null,
        string? application = null)
    {
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { ApplicationName = application });
        builder.Services.AddSingleton<ILoggerFactory>(_log);
        builder.Services.AddSingleton(shared.Client).AddScheduledJob(_name, Never, job, configure)
            .AddHealthChecks().AddDoozerJobs();
        builder.Services.Configure<DoozerClientOptions>(options => options.LeaseTime = TestCluster.LongLease);
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync();
        return host;
    }

    private async Task<JobResult> RunAsync(CancellationToken cancellationToken = default)
    {
        await shared.Store.WaitForJobAsync(_name, cancellationToken);
        return await shared.Client.RunJobAsync(_name, cancellationToken).WaitAsync(TestTimes.Hang, cancellationToken);
    }

    private async Task<DoozerEntry> FollowAsync(Predicate<JobState?> isIt)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        await foreach (var files in shared.Client.FollowAsync(JobFiles.StateOf(_name), timeout.Token))
        {
            if (files.Files.Values.FirstOrDefault(file => isIt(JobState.Parse(file.Value.Span))) is { } file)
            {
                return file;
            }
        }

        throw new InvalidOperationException("the watch of the job's state completed unexpectedly");
    }

    private Measurements Measure() => new(_name);

    /// <summary>Collects the metrics of one job.</summary>
    private sealed class Measurements : IDisposable
    {
        private readonly ConcurrentQueue<(string Instrument, double Value, object? Error)> _all = [];
        private readonly MeterListener _listener = new()
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Meter.Name == Telemetry.Name)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };

        public Measurements(string job)
        {
            _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) =>
            {
                var named = tags.ToArray().ToDictionary();
                if (named.GetValueOrDefault("doozer.job.name") is string name && name == job)
                {
                    _all.Enqueue((instrument.Name, value, named.GetValueOrDefault("error.type")));
                }
            });
            _listener.Start();
        }

        public IEnumerable<(double Value, object? Error)> Of(string instrument)
        {
            _listener.RecordObservableInstruments();
            return _all.Where(each => each.Instrument == instrument).Select(each => (each.Value, each.Error));
        }

        public void Dispose() => _listener.Dispose();
    }

    /// <summary>A clock that jumps ahead by the delay after its first reading.</summary>
    private sealed class LateClock(TimeSpan delay) : TimeProvider
    {
        private int _looks;

        public override long GetTimestamp() =>
            base.GetTimestamp() + (Interlocked.Increment(ref _looks) == 1 ? 0 : (long)(delay.TotalSeconds * TimestampFrequency));
    }
}

public sealed class JobTestsOverOrleans(OverOrleans shared) : JobTests(shared), IClassFixture<OverOrleans>;

public sealed class JobTestsOverTcp(OverTcp shared) : JobTests(shared), IClassFixture<OverTcp>;
