using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Provides the application's loggers to the services that yield the node ID. A logger provider may read the silo's name, which
/// is that ID, so these services must not call it on their own thread. Until the host starts, another thread writes their entries.
/// </summary>
internal sealed class DeferredLoggers(IServiceProvider silo) : ILoggerFactory, IHostedLifecycleService
{
    // A damaged silo can wait for days before it has an ID. Its further entries are then dropped.
    private const int MaxQueued = 1000;

    // The caller waits for its entry, because its next step may be an exception that ends the process. A provider that takes this
    // long is waiting for the silo's name.
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();

    // The container resolves nothing while it is being disposed, which is when a failed start logs last.
    private readonly Lazy<ILoggerFactory> _factory =
        new(silo.GetRequiredService<ILoggerFactory>, LazyThreadSafetyMode.PublicationOnly);

    private Task _lastWrite = Task.CompletedTask;
    private int _queued;
    private volatile bool _hasName;

    public static void AddTo(IServiceCollection services)
    {
        services.TryAddSingleton(silo => new DeferredLoggers(silo));
        services.AddHostedService(silo => silo.GetRequiredService<DeferredLoggers>());
    }

    public ILogger CreateLogger(string categoryName) => new DeferredLogger(this, () => _factory.Value.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("Add providers to the application.");

    // The host has constructed all its hosted services by now, including the silo.
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _ = _factory.Value;
        _hasName = true;
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        // The application owns its factory.
    }

    private void WriteOnAnotherThread(Action write)
    {
        Task written;
        bool isFirst;
        lock (_lock)
        {
            if (Volatile.Read(ref _queued) == MaxQueued)
            {
                return;
            }

            isFirst = Interlocked.Increment(ref _queued) == 1;
            written = _lastWrite.ContinueWith(
                _ => Dequeue(write), CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
            _lastWrite = written;
        }

        if (isFirst)
        {
            written.Wait(WriteTimeout);
        }
    }

    private void Dequeue(Action write)
    {
        try
        {
            write();
        }
        finally
        {
            Interlocked.Decrement(ref _queued);
        }
    }

    private sealed class DeferredLogger(DeferredLoggers owner, Func<ILogger> create) : ILogger
    {
        private ILogger Inner => field ??= create();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => owner._hasName ? Inner.BeginScope(state) : null;

        public bool IsEnabled(LogLevel logLevel) => owner._hasName ? Inner.IsEnabled(logLevel) : logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (owner._hasName)
            {
                Inner.Log(logLevel, eventId, state, exception, formatter);
            }
            else
            {
                Defer(logLevel, eventId, state, exception, formatter);
            }
        }

        private void Defer<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            owner.WriteOnAnotherThread(() => Inner.Log(logLevel, eventId, state, exception, formatter));
    }
}
