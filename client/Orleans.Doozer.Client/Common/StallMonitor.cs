using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Orleans.Doozer;

/// <summary>
/// Reports application code for which the client has waited too long. The client can neither abort such code nor run a second
/// copy beside it, so a stall is logged once, and degrades the health check until the code returns.
/// </summary>
internal sealed partial class StallMonitor(TimeProvider time, Action<string> log) : IClusterWorker
{
    /// <summary>The limit for a synchronous callback.</summary>
    public static readonly TimeSpan CallbackLimit = TimeSpan.FromSeconds(10);

    /// <summary>The limit for asynchronous work. A host's shutdown and a grain call have the same by default.</summary>
    public static readonly TimeSpan WorkLimit = TimeSpan.FromSeconds(30);

    private const int MaxDescribed = 5;
    private readonly Lock _lock = new();

    // The value is the number of overdue waits with that problem.
    private readonly Dictionary<string, int> _stalls = [];
    private readonly ConcurrentQueue<StallMonitor> _included = [];

    public StallMonitor(TimeProvider time, ILogger logger)
        : this(time, problem => LogStalled(logger, problem))
    {
    }

    /// <summary>Creates a monitor that uses an application's log.</summary>
    public static StallMonitor Create(IServiceProvider services) =>
        new(DoozerClock.Of(services), services.GetService<ILogger<DoozerClient>>() ?? NullLogger<DoozerClient>.Instance);

    /// <summary>Reports a problem unless the result is disposed within the limit.</summary>
    public IDisposable Watch(string problem, TimeSpan limit) => WatchAfter(problem, limit, new CancellationToken(canceled: true));

    /// <summary>Watches code that may run until it is canceled. The limit counts from the first of the cancellations.</summary>
    public IDisposable WatchAfter(string problem, TimeSpan limit, params CancellationToken[] cancellations) =>
        new Wait(this, time, problem, limit, cancellations);

    /// <summary>Describes the current stalls, or returns null if there are none.</summary>
    public string? Describe()
    {
        lock (_lock)
        {
            return _stalls.Count switch
            {
                0 => null,
                <= MaxDescribed => string.Join("; ", _stalls.Keys),
                _ => $"{string.Join("; ", _stalls.Keys.Take(MaxDescribed))}; and {_stalls.Count - MaxDescribed} more",
            };
        }
    }

    /// <summary>Adds the monitor of a keyed client, which the health check cannot find without creating that client.</summary>
    public void Include(StallMonitor other) => _included.Enqueue(other);

    public Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        string[] problems = [.. _included.Prepend(this).Select(monitor => monitor.Describe()).OfType<string>().Distinct()];
        return Task.FromResult(problems.Length == 0 ? null : string.Join("; ", problems));
    }

    private void Add(string problem)
    {
        lock (_lock)
        {
            if (!_stalls.TryAdd(problem, 1))
            {
                _stalls[problem]++;
                return;
            }
        }

        // The log is application code too. An exception in a timer's callback would terminate the process.
        _ = Task.Run(() => log(problem));
    }

    private void Remove(string problem)
    {
        lock (_lock)
        {
            _stalls[problem]--;
            if (_stalls[problem] == 0)
            {
                _stalls.Remove(problem);
            }
        }
    }

    [LoggerMessage(30, LogLevel.Warning, "Application code is overdue: {Problem}.")]
    private static partial void LogStalled(ILogger logger, string problem);

    private sealed class Wait : IDisposable
    {
        private readonly Lock _lock = new();
        private readonly StallMonitor _monitor;
        private readonly string _problem;
        private readonly CancellationTokenRegistration[] _registrations;
        private ITimer? _timer;
        private bool _isOverdue;
        private bool _hasEnded;

        public Wait(StallMonitor monitor, TimeProvider time, string problem, TimeSpan limit, CancellationToken[] cancellations)
        {
            _monitor = monitor;
            _problem = problem;
            _registrations = Array.ConvertAll(cancellations, token => token.UnsafeRegister(_ => Start(time, limit), null));
        }

        public void Dispose()
        {
            Array.ForEach(_registrations, registration => registration.Unregister());
            lock (_lock)
            {
                _hasEnded = true;
                _timer?.Dispose();
                if (_isOverdue)
                {
                    _isOverdue = false;
                    _monitor.Remove(_problem);
                }
            }
        }

        private void Start(TimeProvider time, TimeSpan limit)
        {
            lock (_lock)
            {
                if (!_hasEnded)
                {
                    _timer ??= time.CreateTimer(_ => Expire(), null, limit, Timeout.InfiniteTimeSpan);
                }
            }
        }

        private void Expire()
        {
            lock (_lock)
            {
                if (!_hasEnded)
                {
                    _isOverdue = true;
                    _monitor.Add(_problem);
                }
            }
        }
    }
}
