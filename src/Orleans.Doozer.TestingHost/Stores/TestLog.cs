using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.TestingHost;

/// <summary>Writes log entries to a test's output until it is closed. Frameworks reject output after a test's end.</summary>
internal sealed class TestLog(Action<string>? write) : ILoggerProvider, ILoggerFactory
{
    private readonly Lock _lock = new();
    private volatile Action<string>? _write = write;

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("a test's log has one destination");

    public void Close()
    {
        lock (_lock)
        {
            _write = null;
        }
    }

    /// <summary>Keeps the log open, because several hosts may share it.</summary>
    public void Dispose()
    {
    }

    private sealed class Logger(TestLog log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => log._write is not null && logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
            {
                return;
            }

            var line = $"{DateTime.UtcNow:HH:mm:ss.fff} {logLevel} {category}: {formatter(state, exception)} {exception}";
            lock (log._lock)
            {
                try
                {
                    log._write?.Invoke(line.TrimEnd());
                }
                catch (InvalidOperationException)
                {
                    // The test ended without disposing of its store. The exception would stop a node that other tests use.
                    log._write = null;
                }
            }
        }
    }
}
