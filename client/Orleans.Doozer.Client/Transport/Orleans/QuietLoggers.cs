using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Orleans.Doozer;

/// <summary>
/// Lowers Orleans' log messages to the Debug level. Orleans logs thousands of lines per minute while its cluster is unreachable,
/// which an application that only uses a store does not need.
/// </summary>
internal sealed class QuietLoggers(ILoggerFactory loggers) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName)
    {
        try
        {
            return new QuietLogger(loggers.CreateLogger(categoryName));
        }
        catch (ObjectDisposedException)
        {
            // The application disposed its logger factory before the client. That must not prevent the client from connecting.
            return NullLogger.Instance;
        }
    }

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
        // The application owns the underlying factory.
    }

    private sealed class QuietLogger(ILogger logger) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => logger.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logger.IsEnabled(Quiet(logLevel));

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var quiet = Quiet(logLevel);
            if (logger.IsEnabled(quiet))
            {
                logger.Log(quiet, eventId, state, exception, formatter);
            }
        }

        private static LogLevel Quiet(LogLevel level) => level is LogLevel.Trace or LogLevel.None ? level : LogLevel.Debug;
    }
}
