using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Where a program has no logging, its warnings go to the standard error stream. Otherwise a small program that waits, for a cluster with a mistyped address
/// or for a lock that it holds itself, would say nothing.</summary>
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
        // There is one for the process.
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel is >= LogLevel.Warning and < LogLevel.None;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            Console.Error.WriteLine($"doozer: {formatter(state, exception)}");
        }
    }
}
