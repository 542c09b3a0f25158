using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Provides the application's loggers to the services that yield the node ID. A logger provider may read the silo's name, which
/// is that ID, so these services must never wait for the logger factory. Their entries are queued until it exists.
/// </summary>
internal sealed class DeferredLoggers : ILoggerFactory
{
    // A damaged silo can wait for days before it has an ID. Its oldest entries are then dropped.
    private const int MaxQueued = 1000;

    private readonly Lock _lock = new();
    private readonly List<DeferredLogger> _waiting = [];
    private readonly Queue<Action> _entries = [];
    private volatile ILoggerFactory? _factory;

    /// <summary>Starts resolving the factory. If that fails, the host fails too, and reports the error.</summary>
    public DeferredLoggers(IServiceProvider silo) => Resolved = Task.Factory.StartNew(
        () => Attach(silo.GetRequiredService<ILoggerFactory>()),
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Gets a task that completes when the queued entries have been written.</summary>
    public Task Resolved { get; }

    public static void AddTo(IServiceCollection services) => services.TryAddSingleton(silo => new DeferredLoggers(silo));

    public ILogger CreateLogger(string categoryName)
    {
        lock (_lock)
        {
            if (_factory is { } factory)
            {
                return factory.CreateLogger(categoryName);
            }

            var logger = new DeferredLogger(this, categoryName);
            _waiting.Add(logger);
            return logger;
        }
    }

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("Add providers to the application.");

    public void Dispose()
    {
        // The application owns its factory.
    }

    private void Attach(ILoggerFactory factory)
    {
        lock (_lock)
        {
            _waiting.ForEach(logger => logger.Inner = factory.CreateLogger(logger.Category));
            _waiting.Clear();
            while (_entries.TryDequeue(out var write))
            {
                write();
            }

            _factory = factory;
        }
    }

    private void WriteOrQueue(Action write)
    {
        lock (_lock)
        {
            if (_factory is not null)
            {
                write();
                return;
            }

            _entries.Enqueue(write);
            if (_entries.Count > MaxQueued)
            {
                _entries.Dequeue();
            }
        }
    }

    private sealed class DeferredLogger(DeferredLoggers owner, string category) : ILogger
    {
        public string Category => category;

        public ILogger? Inner { get; set; }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => Inner?.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => Inner?.IsEnabled(logLevel) ?? logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (owner._factory is not null)
            {
                Inner!.Log(logLevel, eventId, state, exception, formatter);
                return;
            }

            // The caller may reuse its state after this call.
            var message = formatter(state, exception);
            owner.WriteOrQueue(() => Inner!.Log(logLevel, eventId, message, exception, static (text, _) => text));
        }
    }
}
