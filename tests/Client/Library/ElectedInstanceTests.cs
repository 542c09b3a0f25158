using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests that an instance counts as stopped only when its work has ended, for each usual form of <c>StopAsync</c>.</summary>
public sealed class ElectedInstanceTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly VirtualTime _time = new();
    private readonly LogLines _log = new();
    private readonly CancellationTokenSource _hostStopping = new();
    private readonly TaskCompletionSource _work = new();
    private bool _hasResigned;

    public void Dispose()
    {
        _hostStopping.Dispose();
        _log.Dispose();
    }

    [Fact]
    public Task Stop_WaitAsyncGivesUp_WaitsForTheWork() => ExpectWaitAsync(new Service((_, token) => _work.Task.WaitAsync(token)));

    [Fact]
    public Task Stop_WhenAnyGivesUp_WaitsForTheWork() => ExpectWaitAsync(new Service((_, token) => WaitForWorkOrTokenAsync(token)));

    [Fact]
    public Task Stop_ThrowsAtEachDeadline_WaitsForTheWork() => ExpectWaitAsync(new Service(async (call, token) =>
    {
        await WaitForWorkOrTokenAsync(token);
        if (call > 1 && token.IsCancellationRequested)
        {
            throw new TimeoutException();
        }
    }));

    [Fact]
    public async Task Stop_BackgroundServiceIgnoresItsToken_WaitsForTheWork()
    {
        using var service = new Background(_work.Task);
        await service.StartAsync(default);
        await service.Started.Task.WaitAsync(TestTimes.Hang);

        await ExpectWaitAsync(service);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stop_AbortsAtTheDeadline_Completes(bool isCanceled)
    {
        using var service = new Service(async (_, token) =>
        {
            await using var aborting = token.Register(isCanceled ? _work.SetCanceled : _work.SetResult);
            await _work.Task;
        });
        var stopping = StopAsync(service);

        await _time.PassAsync(Limit);

        await stopping.WaitAsync(TestTimes.Hang);
        Assert.Equal((2, true), (service.Calls, service.IsDisposed));
    }

    [Fact]
    public async Task Stop_AlwaysDrainsForLongerThanTheTimeout_Completes()
    {
        using var service = new Service((_, token) => Task.Delay(1.5 * Limit, _time, token));
        var stopping = StopAsync(service);

        await _time.PassAsync(Limit, 1);
        await _time.WaitForTimerAsync(1.5 * Limit, 2);
        await _time.PassAsync(Limit, 2);
        await _time.PassAsync(1.5 * Limit, 3);

        await stopping.WaitAsync(TestTimes.Hang);
        Assert.Equal((3, true), (service.Calls, service.IsDisposed));
    }

    [Fact]
    public async Task Stop_EndsInTime_IsCalledOnceAndKeepsTheLeadership()
    {
        using var service = new Service((_, _) => Task.CompletedTask);

        await StopAsync(service);

        Assert.Equal((1, true, false), (service.Calls, service.IsDisposed, _hasResigned));
    }

    [Fact]
    public async Task Stop_HostIsStopping_IsNotRepeated()
    {
        using var service = new Service((_, token) => _work.Task.WaitAsync(token));
        await _hostStopping.CancelAsync();
        var stopping = StopAsync(service);

        await _time.PassAsync(Limit);

        await stopping.WaitAsync(TestTimes.Hang);
        Assert.Equal(1, service.Calls);
    }

    [Fact]
    public async Task Stop_TimeoutIsZero_GivesTheRepeatedCallASecond()
    {
        using var service = new Service((_, token) => _work.Task.WaitAsync(token));
        var stopping = StopAsync(service, TimeSpan.Zero);

        await _time.WaitForTimerAsync(TimeSpan.FromSeconds(1));
        _work.SetResult();

        await stopping.WaitAsync(TestTimes.Hang);
        Assert.Equal(2, service.Calls);
    }

    [Fact]
    public async Task Stop_RepeatedCallFailsAfterOneHasReturned_CountsAsStopped()
    {
        using var service = new Service((call, token) => call == 1 ? WaitForWorkOrTokenAsync(token) : throw new IOException());
        var stopping = StopAsync(service);

        await _time.PassAsync(Limit);

        await stopping.WaitAsync(TestTimes.Hang);
        Assert.Contains("called again", Assert.Single(_log.All), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stop_RepeatedCallFailsAndNoneHasReturned_ResignsAndWaitsForTheHostsStop()
    {
        using var service = new Service((call, token) => call == 1 ? _work.Task.WaitAsync(token) : throw new IOException());
        var stopping = StopAsync(service);

        await _time.PassAsync(Limit);
        await _log.UntilAsync(line => line.Contains("called again", StringComparison.Ordinal));

        Assert.Equal((false, false, true), (stopping.IsCompleted, service.IsDisposed, _hasResigned));
        await _hostStopping.CancelAsync();
        await stopping.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task Stop_StoppingAsyncFails_StillStopsTheWork()
    {
        using var service = new Service((_, _) => Task.CompletedTask) { Stopping = Task.FromException(new IOException()) };

        await Assert.ThrowsAsync<IOException>(() => StopAsync(service));

        Assert.Equal((1, true), (service.Calls, service.IsDisposed));
    }

    private async Task ExpectWaitAsync(IHostedService service)
    {
        var stopping = StopAsync(service);
        await _time.PassAsync(Limit, 1);
        await _time.PassAsync(Limit, 2);
        await _time.WaitForTimerAsync(2 * Limit);
        Assert.False(stopping.IsCompleted || service is Service { IsDisposed: true });
        Assert.True(_hasResigned);

        _work.SetResult();

        await stopping.WaitAsync(TestTimes.Hang);
    }

    private Task<Task> WaitForWorkOrTokenAsync(CancellationToken token) =>
        Task.WhenAny(_work.Task, Task.Delay(Timeout.Infinite, token));

    private Task StopAsync(IHostedService service, TimeSpan? timeout = null)
    {
        var limits = new StopLimits(timeout ?? Limit, _time, _hostStopping.Token, CancellationToken.None);
        return new ElectedInstance(service, limits, _log.CreateLogger("")).StopAsync(() => Task.FromResult(_hasResigned = true));
    }

    private sealed class Service(Func<int, CancellationToken, Task> stop) : IHostedLifecycleService, IDisposable
    {
        public Task Stopping { get; init; } = Task.CompletedTask;

        public int Calls { get; private set; }

        public bool IsDisposed { get; private set; }

        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Stopping;

        public Task StopAsync(CancellationToken cancellationToken) => stop(++Calls, cancellationToken);

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose() => IsDisposed = true;
    }

    private sealed class Background(Task work) : BackgroundService
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            Started.SetResult();
            return work;
        }
    }
}
