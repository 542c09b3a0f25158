using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Writes warnings to standard error for programs without logging. Otherwise, such a program would wait silently for a mistyped
/// address or for a lock that it already holds.
/// </summary>
internal sealed class ErrorStreamLoggers : ILoggerFactory, ILogger
{
    public static readonly ErrorStreamLoggers Instance = new();

    private ErrorStreamLoggers()
    {
    }

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("pass your own logger "
        + "factory to Connect");

    public void Dispose()
    {
        // The instance is shared by the whole process.
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel is >= LogLevel.Warning and < LogLevel.None;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            Console.Error.WriteLine($"doozer: {formatter(state, exception)}");
        }
    }
}
