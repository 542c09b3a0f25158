using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Owns an activation's background work. It cancels and awaits that work after <c>OnDeactivateAsync</c>, and before Orleans
/// unregisters or migrates the activation, so the next activation finds its locks free.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and is canceled when the activation ends.")]
internal sealed partial class ActivationScope
{
    private readonly Lock _lock = new();
    private readonly HashSet<ActivationWork> _running = [];
    private readonly IGrainContext _context;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _abandoned = new();
    private readonly CancellationToken _siloStopping;
    private bool _isClosed;

    public ActivationScope(IGrainContext context)
    {
        _context = context;
        _logger = context.ActivationServices.GetRequiredService<ILogger<GrainDoozer>>();
        _siloStopping = context.ActivationServices.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        try
        {
            context.ObservableLifecycle.Subscribe(
                nameof(GrainDoozer), GrainLifecycleStage.First, _ => Task.CompletedTask, CloseAsync);
        }
        catch (InvalidOperationException exception)
        {
            throw new InvalidOperationException(
                "GrainDoozer cannot be created after the activation has started. Inject or create it in the grain's constructor.",
                exception);
        }

        _ = EmptyContext.Run(CloseWhenDeactivatedAsync);
    }

    /// <summary>Starts work on the thread pool. If it fails, the grain is deactivated.</summary>
    /// <exception cref="ObjectDisposedException">The grain has deactivated.</exception>
    public ActivationWork Start(string description, Func<CancellationToken, Task> run)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(GrainDoozer));
            var work = new ActivationWork(self => RunAsync(self, description, run));
            _running.Add(work);
            return work;
        }
    }

    /// <summary>Deactivates the grain after its current call.</summary>
    public void Deactivate(string reason) => _context.DeactivateAfterFailure(reason);

    /// <summary>
    /// Cancels a lock's token, releases the lock, and waits until it is free. A stopping silo waits only for the release
    /// timeout, because the cluster may be stopping too.
    /// </summary>
    public async Task ReleaseAsync(IRevocableLock held, Func<ValueTask> release)
    {
        try
        {
            await RevocableLock.RevokeAndReleaseAsync(held, release).ConfigureAwait(false);
        }
        finally
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_abandoned.Token, _siloStopping);
            await held.ConfirmReleaseAsync(limit.Token).ConfigureAwait(false);
        }
    }

    private async Task RunAsync(ActivationWork work, string description, Func<CancellationToken, Task> run)
    {
        try
        {
            await run(work.Stopping).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (work.Stopping.IsCancellationRequested)
        {
            // The grain has deactivated or disposed the work.
        }
        catch (Exception exception)
        {
            // A grain that continued would miss changes without knowing it.
            LogFailed(exception, description, _context.GrainId);
            Deactivate($"The {description} failed.");
        }
        finally
        {
            lock (_lock)
            {
                _running.Remove(work);
            }
        }
    }

    // The lifecycle never runs for an activation that fails to register in the grain directory.
    private async Task CloseWhenDeactivatedAsync()
    {
        await _context.Deactivated.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await CloseAsync(new(canceled: true)).ConfigureAwait(false);
    }

    private async Task CloseAsync(CancellationToken cancellationToken)
    {
        using var abandoning = cancellationToken.Register(_abandoned.Cancel);
        ActivationWork[] running;
        lock (_lock)
        {
            _isClosed = true;
            running = [.. _running];
        }

        Array.ForEach(running, work => work.Dispose());
        await Task.WhenAll(running.Select(work => work.Completion)).ConfigureAwait(false);
    }

    [LoggerMessage(1, LogLevel.Error, "The {Work} of grain {Grain} failed, so the grain is deactivated.")]
    private partial void LogFailed(Exception exception, string work, GrainId grain);
}

/// <summary>Background work of an activation. Disposing it cancels the work without waiting.</summary>
internal sealed class ActivationWork : IDisposable
{
#pragma warning disable CA2213 // The work still uses the token after disposal, and a canceled source holds only memory.
    private readonly CancellationTokenSource _stopping = new();
#pragma warning restore CA2213

    public ActivationWork(Func<ActivationWork, Task> run) => Completion = EmptyContext.StartAsync(() => run(this));

    public CancellationToken Stopping => _stopping.Token;

    public Task Completion { get; }

    public void Dispose() => _ = _stopping.CancelAsync();
}
