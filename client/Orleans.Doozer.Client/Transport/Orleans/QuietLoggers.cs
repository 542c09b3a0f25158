using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Orleans.Doozer;

/// <summary>
/// Lowers Orleans' log messages to the Debug level. Orleans logs thousands of lines per minute while its cluster is unreachable,
/// which an application that only uses a store does not need.
/// </summary>
internal sealed class QuietLoggers(ILoggerFactory loggers) : ILoggerFactory
{
    /// <summary>
    /// Gets or sets the callback for a gateway's rejection. A starting Orleans client retries its first request indefinitely,
    /// and reveals the failures only to its log.
    /// </summary>
    public Action<Exception>? Rejected { get; set; }

    public ILogger CreateLogger(string categoryName)
    {
        try
        {
            return new QuietLogger(loggers.CreateLogger(categoryName), this);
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

    private sealed class QuietLogger(ILogger logger, QuietLoggers owner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => logger.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) =>
            (owner.Rejected is not null && logLevel is LogLevel.Warning or LogLevel.Error) || logger.IsEnabled(Quiet(logLevel));

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (exception is GatewayTooBusyException)
            {
                owner.Rejected?.Invoke(exception);
            }

            var quiet = Quiet(logLevel);
            if (logger.IsEnabled(quiet))
            {
                logger.Log(quiet, eventId, state, exception, formatter);
            }
        }

        private static LogLevel Quiet(LogLevel level) => level is LogLevel.Trace or LogLevel.None ? level : LogLevel.Debug;
    }
}
