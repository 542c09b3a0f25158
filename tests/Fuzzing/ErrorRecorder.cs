using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Fuzzing;

/// <summary>A logger that records the first error. No external input may cause one.</summary>
internal sealed class ErrorRecorder : ILoggerProvider, ILogger
{
    private string? _error;

    public ErrorRecorder() => Factory = LoggerFactory.Create(logging => logging.AddProvider(this).SetMinimumLevel(LogLevel.Information));

    public ILoggerFactory Factory { get; }

    /// <summary>Returns the error logged since the last call, or null.</summary>
    public string? Take() => Interlocked.Exchange(ref _error, null);

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        // Messages at lower levels are formatted too.
        var line = formatter(state, exception);
        if (logLevel >= LogLevel.Error)
        {
            _error ??= $"the listener logged an error: {line} {exception}";
        }
    }

    public void Dispose() => Factory.Dispose();
}
