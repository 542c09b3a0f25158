using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Client.Tests;

/// <summary>The step of a stop that ends a service's work.</summary>
internal enum StopStep
{
    None,
    Stop,
    Deadline,
    Stopped,
    Dispose,
    DisposeDependencies,
}

/// <summary>When an instance may campaign again.</summary>
internal enum Campaigns
{
    /// <summary>After a single call, without an early release of the leadership.</summary>
    InTime,
    AfterTheDisposal,
    AfterTheWork,
    Never,
}

/// <summary>A way to write a hosted service's stop, and its expected outcome.</summary>
internal sealed record ServiceShape(StopStep EndsWork, Campaigns Campaigns, Func<ShapedService, CancellationToken, Task> Stop)
{
    public bool IsBackground { get; init; }

    /// <summary>Gets whether <see cref="Stop"/> blocks its thread.</summary>
    public bool Blocks { get; init; }

    /// <summary>Gets the step that throws an <see cref="IOException"/>, which the stop must report.</summary>
    public string? FailsIn { get; init; }

    public bool FailsWhenRepeated { get; init; }
}

/// <summary>A service that has a shape, and records its lifecycle.</summary>
internal sealed class ShapedService(ServiceShape shape) : IHostedLifecycleService, IDisposable
{
    private readonly TaskCompletionSource<StopStep> _work = new();

    public Task<StopStep> Work => _work.Task;

    public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Called { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource CalledAgain { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets the steps so far, without a repeated call of <see cref="StopAsync"/>.</summary>
    public List<string> Steps { get; } = [];

    public int Calls { get; private set; }

    public IHostedService CreateHosted() => shape.IsBackground ? new Background(this) : this;

    public IAsyncDisposable CreateDependency() => new Dependency(this);

    public void FinishWork() => _work.TrySetResult(StopStep.None);

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.FromResult(Started.TrySetResult());

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        Record("Stopping");
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Calls++;
        if (Calls > 1)
        {
            CalledAgain.SetResult();
            return shape.FailsWhenRepeated ? throw new InvalidOperationException() : shape.Stop(this, cancellationToken);
        }

        cancellationToken.Register(() => Reach(StopStep.Deadline));
        Reach(StopStep.Stop);
        Called.SetResult();
        Record("Stop");
        return shape.Stop(this, cancellationToken);
    }

    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        Reach(StopStep.Stopped);
        Record("Stopped");
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        Reach(StopStep.Dispose);
        Record("Dispose");
    }

    private void Reach(StopStep step)
    {
        if (step == shape.EndsWork)
        {
            _work.TrySetResult(step);
        }
    }

    private void Record(string step)
    {
        Steps.Add(step);
        if (step == shape.FailsIn)
        {
            throw new IOException(step);
        }
    }

    private sealed class Dependency(ShapedService service) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            service.Reach(StopStep.DisposeDependencies);
            service.Closed.SetResult();
            return default;
        }
    }

    private sealed class Background(ShapedService service) : BackgroundService
    {
        public override Task StopAsync(CancellationToken cancellationToken) =>
            Task.WhenAll(service.StopAsync(cancellationToken), base.StopAsync(cancellationToken));

        public override void Dispose()
        {
            service.Dispose();
            base.Dispose();
        }

        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            Task.WhenAll(service.StartAsync(stoppingToken), service.Work);
    }
}
