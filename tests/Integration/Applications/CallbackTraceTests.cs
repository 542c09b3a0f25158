using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Primitives;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Doozer's background work starts no traces, but a request from one of the application's callbacks does.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CallbackTraceTests(OverOrleans shared) : IClassFixture<OverOrleans>
{
    private readonly TaskCompletionSource<bool> _isTraced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _directory = SharedCluster.NewDirectory();

    private string Name => _directory.TrimStart('/');

    [Fact]
    public async Task SettingsListener_MakesARequest_StartsASpan()
    {
        using var settings = (ConfigurationRoot)new ConfigurationBuilder().AddDoozer(shared.Client, _directory).Build();
        using var listening = ChangeToken.OnChange(settings.GetReloadToken, MakeRequest);

        await shared.Client.CreateAsync($"{_directory}/color", "red");

        await AssertTracedAsync();
    }

    /// <summary>The source reports that its directory is empty.</summary>
    [Fact]
    public async Task ReportCallback_MakesARequest_StartsASpan()
    {
        using var settings = (ConfigurationRoot)new ConfigurationBuilder()
            .AddDoozer(shared.Client, _directory, source => source.Report = _ => MakeRequest()).Build();

        await AssertTracedAsync();
    }

    [Fact]
    public async Task DiscoveryListener_MakesARequest_StartsASpan()
    {
        using var known = new KnownEndpoints(shared.Client, NullLogger<KnownEndpoints>.Instance);
        await known.EnsureLoadedAsync().WaitAsync(TestTimes.Hang);
        using var listening = (await known.ReadAsync(Name, default)).Changed.RegisterChangeCallback(_ => MakeRequest(), null);

        using var host = await StartAsync(services => services.AnnounceDoozerEndpoint(Name, new Uri("http://shop.invalid")));

        await AssertTracedAsync();
        await host.StopAsync();
    }

    [Fact]
    public async Task HealthCheckOfAnAnnouncement_MakesARequest_StartsASpanInTheContextOfTheStart()
    {
        object? tenant = null;
        RequestContext.Set("tenant", "ann");

        using var host = await StartAsync(services => services
            .AnnounceDoozerEndpoint(Name, new Uri("http://shop.invalid"), options => options.WithdrawWhenUnhealthy = true)
            .AddHealthChecks().AddCheck("database", Check));

        await AssertTracedAsync();
        Assert.Equal("ann", tenant);
        await host.StopAsync();

        HealthCheckResult Check()
        {
            tenant = RequestContext.Get("tenant");
            MakeRequest();
            return HealthCheckResult.Healthy();
        }
    }

    [Fact]
    public async Task ListenerOfALostLock_MakesARequest_StartsASpan()
    {
        await using var held = await shared.Client.AcquireLockAsync(Name);
        using var listening = Listen(held.Lost);

        var entry = await shared.Client.WalkAsync($"{LockFile.PathOf(Name)}/*").SingleAsync();
        await shared.Client.DeleteAsync(entry.Path, Revision.Clobber);

        await AssertTracedAsync();
    }

    [Fact]
    public async Task ListenerOfACanceledJob_MakesARequest_StartsASpan()
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var host = await StartAsync(services => services.AddScheduledJob(Name, "0 3 1 1 *", async (_, stopping) =>
        {
            using var listening = Listen(stopping);
            started.TrySetResult();
            await _isTraced.Task;
        }));
        var run = shared.Client.RunJobAsync(Name);
        await started.Task.WaitAsync(TestTimes.Hang);

        var file = (await shared.Client.GetAsync(JobFiles.StateOf(Name)))!;
        var canceled = JobRules.RequestCancellation(JobState.Parse(file.Value.Span)!, "operator")!;
        await shared.Client.SetAsync(file.Path, canceled.Format(), file.Revision);

        await AssertTracedAsync();
        await Task.WhenAny(run).WaitAsync(TestTimes.Hang);
        await host.StopAsync();
    }

    // Unlike CancellationToken.Register, a change token runs its callback in the context that cancels it.
    private IDisposable Listen(CancellationToken token) =>
        new CancellationChangeToken(token).RegisterChangeCallback(_ => MakeRequest(), null);

    private void MakeRequest()
    {
        // The listener sees the whole process, but a request asks for its span before it leaves the calling thread.
        var thread = Environment.CurrentManagedThreadId;
        var isTraced = false;
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Telemetry.Name,
            Sample = (ref _) =>
            {
                if (Environment.CurrentManagedThreadId == thread)
                {
                    isTraced = true;
                }

                return ActivitySamplingResult.None;
            },
        };
        ActivitySource.AddActivityListener(listener);
        shared.Client.StatAsync(_directory).Ignore();
        _isTraced.TrySetResult(isTraced);
    }

    private async Task AssertTracedAsync() =>
        Assert.True(await _isTraced.Task.WaitAsync(TestTimes.Hang), "the callback's request had no span");

    private async Task<IHost> StartAsync(Action<IServiceCollection> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        configure(builder.Services.AddSingleton<IDoozer>(shared.Client));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
