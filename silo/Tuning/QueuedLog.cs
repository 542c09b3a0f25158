using System.Text;
using Orleans.Doozer;

namespace Doozer.Silo;

/// <summary>
/// A writer that never waits for its destination, so that a stalled log collector cannot stop a node. A dedicated thread forwards
/// the text. Lines that do not fit into the queue are dropped and counted, and a notice marks the gap.
/// </summary>
/// <remarks>
/// The console logger's <c>DropWrite</c> mode has no counter for <c>doozer_log_dropped_total</c>, and limits messages, not bytes.
/// </remarks>
internal sealed class QueuedLog : TextWriter
{
    /// <summary>The limit of the queued text, which takes 1 MiB.</summary>
    public const int MaxCharacters = 512 << 10;

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(2);

    // The queue is also the monitor. A text stays in it until it has been written.
    private readonly Queue<string> _queue = new(64);
    private int _characters;
    private long _dropped;
    private long _unreported;
    private bool _isClosed;

    public QueuedLog(TextWriter destination)
    {
        Encoding = destination.Encoding;
        new Thread(() => Forward(destination)) { IsBackground = true, Name = "doozer-log" }.UnsafeStart();
    }

    /// <summary>Gets the log of this process, or null before <see cref="ReplaceStandardError"/>.</summary>
    public static QueuedLog? OfProcess { get; private set; }

    public override Encoding Encoding { get; }

    /// <summary>Gets the number of lines that did not fit into the queue, or that the destination rejected.</summary>
    public long DroppedLines => Interlocked.Read(ref _dropped);

    /// <summary>Queues all writes to <see cref="Console.Error"/>, also by loggers that are created later.</summary>
    public static void ReplaceStandardError()
    {
        var log = new QueuedLog(Console.Error);
        OfProcess = log;
        Console.SetError(log);
        AppDomain.CurrentDomain.ProcessExit += (_, _) => log.Drain(ExitTimeout);
        AppDomain.CurrentDomain.UnhandledException += (_, _) => log.Drain(ExitTimeout);
    }

    public override void Write(char value) => Write(new string(value, 1));

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void WriteLine(string? value) => Write(value + NewLine);

    public override void Write(string? value)
    {
        if (string.IsNullOrEmpty(value))
        {
            return;
        }

        if (this == OfProcess && !Console.IsErrorRedirected)
        {
            // Messages quote stored and remote text.
            value = TerminalText.Escape(Encoding.UTF8.GetBytes(value));
        }

        lock (_queue)
        {
            // A gap lasts until the queue is empty, so that one notice stands in the place of all its lines.
            if (_unreported > 0 || _characters >= MaxCharacters)
            {
                _unreported += CountDropped(value);
            }
            else
            {
                Enqueue(value);
            }
        }
    }

    /// <summary>Waits until the queued text has been written. Returns false after the timeout.</summary>
    public bool Drain(TimeSpan timeout)
    {
        var endMs = Environment.TickCount64 + (long)timeout.TotalMilliseconds;
        lock (_queue)
        {
            while (_queue.Count > 0)
            {
                var remainingMs = endMs - Environment.TickCount64;
                if (remainingMs <= 0)
                {
                    return false;
                }

                Monitor.Wait(_queue, (int)remainingMs);
            }

            return true;
        }
    }

    protected override void Dispose(bool disposing)
    {
        lock (_queue)
        {
            _isClosed = true;
            Monitor.PulseAll(_queue);
        }

        base.Dispose(disposing);
    }

    private int CountDropped(string text)
    {
        var lines = text.AsSpan().Count('\n');
        Interlocked.Add(ref _dropped, lines);
        return lines;
    }

    private void Enqueue(string text)
    {
        _queue.Enqueue(text);
        _characters += text.Length;
        Monitor.PulseAll(_queue);
    }

    private void Forward(TextWriter destination)
    {
        while (WaitForText() is { } text)
        {
            try
            {
                destination.Write(text);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The log's disk is full, or its descriptor is closed.
                CountDropped(text);
            }

            RemoveWritten();
        }
    }

    private string? WaitForText()
    {
        lock (_queue)
        {
            while (_queue.Count == 0 && !_isClosed)
            {
                Monitor.Wait(_queue);
            }

            return _queue.TryPeek(out var text) ? text : null;
        }
    }

    private void RemoveWritten()
    {
        lock (_queue)
        {
            _characters -= _queue.Dequeue().Length;
            if (_queue.Count == 0 && _unreported > 0)
            {
                Enqueue($"doozerd: {_unreported} log lines were dropped, because standard error was not read in time{NewLine}");
                _unreported = 0;
            }

            Monitor.PulseAll(_queue);
        }
    }
}
