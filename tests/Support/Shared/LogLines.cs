using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Testing;

/// <summary>Captures log output.</summary>
internal sealed class LogLines : ILoggerProvider, ILoggerFactory
{
    private readonly ConcurrentQueue<(string Category, string Line)> _lines = [];
    private readonly SemaphoreSlim _written = new(0);

    public IEnumerable<string> All => _lines.Select(line => line.Line);

    public IEnumerable<string> Of(string category) => _lines.Where(line => line.Category == category).Select(line => line.Line);

    /// <summary>Waits until the line is logged.</summary>
    public Task UntilAsync(string line) => UntilAsync(kept => kept == line);

    /// <summary>Waits until a matching line is logged.</summary>
    public async Task UntilAsync(Predicate<string> isIt)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        while (!_lines.Any(kept => isIt(kept.Line)))
        {
            await _written.WaitAsync(timeout.Token);
        }
    }

    public ILogger CreateLogger(string categoryName) => new Writer(categoryName, this);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => _written.Dispose();

    private sealed class Writer(string category, LogLines log) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            log._lines.Enqueue((category, formatter(state, exception)));
            log._written.Release();
        }
    }
}
