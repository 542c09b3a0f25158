namespace Orleans.Doozer;

/// <summary>Brings a view up to date on demand. Callers share any step that began after they had arrived.</summary>
/// <param name="subject">Names the view in messages, such as "the view of OrderRow".</param>
/// <param name="source">The states.</param>
/// <param name="loader">Runs the steps.</param>
/// <param name="time">Measures the waits.</param>
/// <param name="start">Starts a step outside the caller's grain.</param>
internal sealed class ViewFollower(
    string subject, StateSource source, ViewLoader loader, TimeProvider time, Func<Func<Task>, Task> start) : IDisposable
{
    // This is half of Orleans' response timeout, so that the caller of a grain receives the cause.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource _disposed = new();
    private readonly Lock _lock = new();

    // Only the running step uses this list.
    private readonly List<Round> _waiting = [];
    private Round? _next;
    private bool _isRunning;
    private volatile bool _isInFirstLoad = true;
    private long _currentAt = time.GetTimestamp();

    public string Subject => subject;

    public StateSource Source => source;

    /// <inheritdoc cref="ViewLoader.Table"/>
    public ViewTable Table => loader.Table;

    public bool IsLoaded => loader.IsLoaded;

    /// <summary>Gets whether the view has neither been complete nor been refused yet. An outage is no refusal.</summary>
    public bool IsInFirstLoad => _isInFirstLoad;

    /// <summary>Gets the time since the view was last known to be current, or else since its creation.</summary>
    public TimeSpan Lag => time.GetElapsedTime(Volatile.Read(ref _currentAt));

    /// <summary>Returns a complete table that includes every write that was acknowledged before this call.</summary>
    /// <exception cref="DoozerException">The store refuses a read, or the view is not current in time.</exception>
    public Task<ViewTable> CatchUpAsync(CancellationToken cancellationToken)
    {
        Round round;
        bool wasRunning;
        lock (_lock)
        {
            round = _next ??= new(this, time);
            wasRunning = _isRunning;
            _isRunning = true;
        }

        if (!wasRunning)
        {
            _ = start(StepAsync);
        }

        return round.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Describes the first states that cannot be read, each with its remedy. Returns null if there are none.</summary>
    public string? DescribeUnreadable(ViewTable table, int limit = 1) =>
        table.Unreadable.IsEmpty ? null : DescribeUnreadable(table, [.. table.Unreadable.Keys.Take(limit)]);

    /// <summary>Describes some states that cannot be read, and counts all.</summary>
    public string DescribeUnreadable(ViewTable table, string[] names)
    {
        var named = names.Select(name => $"the state of grain {TerminalText.EscapeLine(OrleansFiles.Unescape(name))} at "
            + $"{source.PathOf(name)}: {table.Unreadable[name]}");
        var text = $"{subject} cannot read {string.Join(". Nor can it read ", named)}";
        return table.Unreadable.Count > names.Length ? $"{text}. In total, {table.Unreadable.Count} states cannot be read" : text;
    }

    /// <summary>Describes the first pairs of rows that have one key. Returns null if there are none.</summary>
    public string? DescribeDuplicates(ViewTable table, int limit)
    {
        var duplicates = table.FindDuplicates().ToList();
        if (duplicates.Count == 0)
        {
            return null;
        }

        var pairs = duplicates.Take(limit).Select(static pair => TerminalText.EscapeLine($"{pair.First.Row} and {pair.Other.Row}"));
        var more = duplicates.Count > limit ? $", and {duplicates.Count - limit} more pairs" : "";
        return $"{subject} has the same value in the grains {string.Join(", ", pairs)}{more}. Change or clear one of each pair";
    }

    // The source has no timer to release, and a step may still use its token.
    public void Dispose() => _disposed.Cancel();

    private async Task StepAsync()
    {
        lock (_lock)
        {
            if (_next is not null)
            {
                _waiting.Add(_next);
                _next = null;
            }
        }

        var started = time.GetTimestamp();
        var isUnfinished = false;
        try
        {
            if (await loader.StepAsync(_disposed.Token).ConfigureAwait(false) is { } table)
            {
                Volatile.Write(ref _currentAt, started);
                _isInFirstLoad = false;
                _waiting.ForEach(round => round.TrySetResult(table));
            }
            else
            {
                isUnfinished = true;
            }
        }
        catch (Exception exception)
        {
            if (exception is not DoozerUnavailableException)
            {
                _isInFirstLoad = false;
            }

            // The next caller starts another attempt.
            _waiting.ForEach(round => round.Fail(exception));
        }

        _waiting.RemoveAll(static round => round.TryClose());
        lock (_lock)
        {
            _isRunning = isUnfinished || _next is not null;
            if (!_isRunning)
            {
                return;
            }
        }

        _ = start(StepAsync);
    }

    private void OnTimeout(Round round)
    {
        lock (_lock)
        {
            // A step can hang for a whole outage. Later callers then get their own time.
            if (_next == round)
            {
                _next = null;
            }
        }

        var cause = IsLoaded
            ? "the store has not answered in time; 'doozer status' shows whether it has a quorum"
            : $"it has loaded only {Table.Entries.Count} rows so far; try again later";
        round.Fail(new DoozerUnavailableException(
            $"{subject} was not current within {MaxWait.TotalSeconds} s, because {cause}"));
    }

    /// <summary>The callers that have arrived during one step. They share a timer.</summary>
    private sealed class Round : TaskCompletionSource<ViewTable>
    {
        private readonly ITimer _timer;

        public Round(ViewFollower owner, TimeProvider time)
            : base(TaskCreationOptions.RunContinuationsAsynchronously) =>
            _timer = time.CreateTimer(_ => owner.OnTimeout(this), null, MaxWait, Timeout.InfiniteTimeSpan);

        public void Fail(Exception exception)
        {
            // All callers may have canceled their waits.
            TrySetException(exception);
            Task.Abandon();
        }

        public bool TryClose()
        {
            if (!Task.IsCompleted)
            {
                return false;
            }

            _timer.Dispose();
            return true;
        }
    }
}
