using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests the stop of each usual form of a service. A plain host is the reference for when its work ends.</summary>
public sealed class ElectedInstanceTests : IDisposable
{
    private const string Waits = "waits with WaitAsync";
    private const string FailsAfterDisposal = "fails once it is disposed";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private static readonly Dictionary<string, ServiceShape> Shapes = new()
    {
        ["stops in time"] = new(StopStep.Stop, Campaigns.InTime, WaitAsync),
        ["fails in StoppingAsync"] = new(StopStep.Stop, Campaigns.InTime, WaitAsync) { FailsIn = "Stopping" },
        ["fails in StopAsync"] = new(StopStep.Dispose, Campaigns.InTime, WaitAsync) { FailsIn = "Stop" },
        ["fails in Dispose"] = new(StopStep.None, Campaigns.AfterTheWork, WaitAsync) { FailsIn = "Dispose" },
        ["is a BackgroundService"] = new(StopStep.Stop, Campaigns.InTime, WaitAsync) { IsBackground = true },
        ["is a BackgroundService that hangs"] = new(StopStep.None, Campaigns.AfterTheWork, WhenAnyAsync) { IsBackground = true },
        [Waits] = new(StopStep.None, Campaigns.AfterTheWork, WaitAsync),
        ["waits with WhenAny"] = new(StopStep.None, Campaigns.AfterTheWork, WhenAnyAsync),
        ["throws at each deadline"] = new(StopStep.None, Campaigns.AfterTheWork, TimeOutAsync) { FailsIn = "its deadline" },
        ["always drains beyond the timeout"] = new(StopStep.None, Campaigns.AfterTheWork, DrainAsync),
        ["waits only for its token"] = new(StopStep.Deadline, Campaigns.Never, WaitForTokenAsync),
        ["aborts and returns"] = new(StopStep.Deadline, Campaigns.AfterTheDisposal, (service, _) => service.Work),
        ["aborts and is canceled"] = new(StopStep.Deadline, Campaigns.AfterTheDisposal, AbortAsync),
        ["closes a queue and aborts"] = new(StopStep.Deadline, Campaigns.Never, AbortAsync) { FailsWhenRepeated = true },
        ["closes a queue and returns"] =
            new(StopStep.None, Campaigns.AfterTheDisposal, WhenAnyAsync) { FailsWhenRepeated = true },
        ["closes a queue and stops waiting"] = new(StopStep.None, Campaigns.Never, WaitAsync) { FailsWhenRepeated = true },
        ["closes a queue and waits with a linked token"] =
            new(StopStep.None, Campaigns.Never, WaitLinkedAsync) { FailsWhenRepeated = true },
        ["ends its work in StoppedAsync"] = new(StopStep.Stopped, Campaigns.AfterTheDisposal, WaitAsync),
        ["ends its work in Dispose"] = new(StopStep.Dispose, Campaigns.AfterTheDisposal, WaitAsync),
        ["ends its work with a dependency"] = new(StopStep.DisposeDependencies, Campaigns.AfterTheDisposal, WaitAsync),
        ["blocks until it is disposed"] = new(StopStep.Dispose, Campaigns.AfterTheDisposal, Block) { Blocks = true },
        [FailsAfterDisposal] = new(StopStep.Dispose, Campaigns.AfterTheDisposal, FailLateAsync),
    };

    private readonly VirtualTime _time = new();
    private readonly LogLines _log = new();
    private readonly CancellationTokenSource _hostStopping = new();
    private readonly CancellationTokenSource _hostDeadline = new();
    private bool _hasResigned;

    public static TheoryData<string> Names => [.. Shapes.Keys];

    public void Dispose()
    {
        _hostStopping.Dispose();
        _hostDeadline.Dispose();
        _log.Dispose();
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Stop_EachShape_EndsTheWorkAsAHostDoesAndThenCampaigns(string name)
    {
        var shape = Shapes[name];
        var reference = await StopInAHostAsync(shape);
        var service = new ShapedService(shape);
        var isOverdue = shape.Campaigns != Campaigns.InTime;

        var stopping = StopAsync(service, Limit);
        if (isOverdue)
        {
            await PassDeadlineAsync(shape, service);
            await ReleaseAsync(shape, service, stopping);
        }

        var failure = await Record.ExceptionAsync(() => stopping.WaitAsync(TestTimes.Hang));
        service.FinishWork();
        Assert.Equal(shape.FailsIn, failure?.Message);
        Assert.Equal((shape.EndsWork, shape.EndsWork), (await reference.Work, await service.Work));
        Assert.Equal(reference.Steps, service.Steps);
        Assert.Equal((isOverdue ? 2 : 1, isOverdue), (service.Calls, _hasResigned));
        Assert.Equal(shape.FailsWhenRepeated || name == FailsAfterDisposal, _log.All.Any());
    }

    [Fact]
    public async Task Stop_HostIsStopping_MakesNoFurtherCall()
    {
        var service = new ShapedService(Shapes[Waits]);
        await _hostStopping.CancelAsync();
        var stopping = StopAsync(service, Limit);

        await _time.PassAsync(Limit);

        await stopping.WaitAsync(TestTimes.Hang);
        Assert.Equal((1, "Dispose"), (service.Calls, service.Steps[^1]));
    }

    [Fact]
    public async Task Stop_TimeoutIsZero_StillWaitsForTheWork()
    {
        var service = new ShapedService(Shapes[Waits]);
        var stopping = StopAsync(service, TimeSpan.Zero);
        await service.Closed.Task.WaitAsync(TestTimes.Hang);

        await ReleaseAsync(Shapes[Waits], service, stopping);

        await stopping.WaitAsync(TestTimes.Hang);
        Assert.Equal(2, service.Calls);
    }

    private static Task WaitAsync(ShapedService service, CancellationToken token) => ((Task)service.Work).WaitAsync(token);

    private static async Task WaitLinkedAsync(ShapedService service, CancellationToken token)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(token);
        await WaitAsync(service, linked.Token);
    }

    private static async Task WhenAnyAsync(ShapedService service, CancellationToken token) =>
        await Task.WhenAny(service.Work, Task.Delay(Timeout.Infinite, token));

    private static Task WaitForTokenAsync(ShapedService service, CancellationToken token) =>
        Task.WhenAll(service.Work, Task.Delay(Timeout.Infinite, token));

    private static Task DrainAsync(ShapedService service, CancellationToken token) =>
        service.Calls == 1 ? Task.Delay(Timeout.Infinite, token) : WaitAsync(service, token);

    private static async Task TimeOutAsync(ShapedService service, CancellationToken token)
    {
        await WhenAnyAsync(service, token);
        if (token.IsCancellationRequested)
        {
            throw new IOException("its deadline");
        }
    }

    private static async Task AbortAsync(ShapedService service, CancellationToken _)
    {
        await service.Work;
        throw new OperationCanceledException(new CancellationToken(canceled: true));
    }

    private static async Task FailLateAsync(ShapedService service, CancellationToken token)
    {
        await service.Work.WaitAsync(token);
        throw new ObjectDisposedException(nameof(service));
    }

    private static Task Block(ShapedService service, CancellationToken token)
    {
        service.Work.Wait(token);
        return Task.CompletedTask;
    }

    private static async Task<ShapedService> StopInAHostAsync(ServiceShape shape)
    {
        var service = new ShapedService(shape);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_ => service.CreateDependency()).AddSingleton(_ => service.CreateHosted());
        var host = builder.Build();
        host.Services.GetRequiredService<IAsyncDisposable>();
        await host.StartAsync();
        await service.Started.Task.WaitAsync(TestTimes.Hang);
        using var deadline = new CancellationTokenSource();
        var stopping = Task.Run(() => host.StopAsync(deadline.Token));
        await service.Called.Task.WaitAsync(TestTimes.Hang);
        await deadline.CancelAsync();

        // A host rethrows the service's failures, which the comparison does not cover.
        await Task.WhenAny(stopping).WaitAsync(TestTimes.Hang);
        await Task.WhenAny(((IAsyncDisposable)host).DisposeAsync().AsTask());
        service.FinishWork();
        return service;
    }

    private async Task PassDeadlineAsync(ServiceShape shape, ShapedService service)
    {
        await service.Called.Task.WaitAsync(TestTimes.Hang);
        await _time.PassAsync(Limit);
        await service.CalledAgain.Task.WaitAsync(TestTimes.Hang);
        if (shape.Blocks)
        {
            await _time.PassAsync(TimeSpan.FromSeconds(1));
        }

        if (!shape.IsBackground)
        {
            await service.Closed.Task.WaitAsync(TestTimes.Hang);
        }
    }

    /// <summary>Verifies that the stop still waits, and provides what it waits for.</summary>
    private async Task ReleaseAsync(ServiceShape shape, ShapedService service, Task stopping)
    {
        if (shape.Campaigns == Campaigns.AfterTheDisposal)
        {
            return;
        }

        _time.Advance(TimeSpan.FromDays(1));
        Assert.False(stopping.IsCompleted);
        Assert.Equal(!shape.IsBackground, service.Steps.Contains("Dispose"));
        service.FinishWork();
        if (shape.Campaigns == Campaigns.Never)
        {
            Assert.False(stopping.IsCompleted);
            await _hostStopping.CancelAsync();
            await _hostDeadline.CancelAsync();
        }
    }

    private Task StopAsync(ShapedService service, TimeSpan timeout) => Task.Run(async () =>
    {
        var hosted = service.CreateHosted();
        await hosted.StartAsync(default);
        await service.Started.Task;
        var limits = new StopLimits(timeout, _time, _hostStopping.Token, _hostDeadline.Token);
        await new ElectedInstance(hosted, limits, _log.CreateLogger(""))
            .StopAsync(() => Task.FromResult(_hasResigned = true), service.CreateDependency());
    });
}
