using System.Diagnostics;

namespace Orleans.Doozer;

/// <summary>Collects the counts and findings of one pass, and shows its progress. It is thread-safe.</summary>
internal sealed class PassLog(ProviderCopy copy, bool isLast)
{
    private const int MaxListed = 1_000;

    // An unreachable provider would otherwise time out once for each record.
    private const int MaxFailures = 100;
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly SortedDictionary<string, CopyCounts> _states = new(StringComparer.Ordinal);
    private readonly Dictionary<CopyProblemKind, int> _kinds = [];
    private readonly List<CopyProblem> _problems = [];
    private readonly List<string> _warnings = [];
    private readonly List<string> _notes = [];
    private CopyCounts _reminders;
    private long _shownAt;

    /// <summary>Gets whether this is the last pass, during which the source cannot change.</summary>
    public bool IsLast => isLast;

    public int ProblemCount
    {
        get
        {
            lock (_lock)
            {
                return _kinds.Values.Sum();
            }
        }
    }

    /// <summary>Records a problem, and returns how many of its kind there are.</summary>
    public int Problem(CopyProblemKind kind, string message)
    {
        lock (_lock)
        {
            var count = _kinds.GetValueOrDefault(kind) + 1;
            _kinds[kind] = count;
            if (count <= MaxListed)
            {
                _problems.Add(new(kind, message));
            }

            return count;
        }
    }

    /// <summary>Records a finding that running silos can cause, and that is therefore only a warning in a rehearsal.</summary>
    public void ProblemIfLast(CopyProblemKind kind, string message)
    {
        if (isLast)
        {
            Problem(kind, message);
        }
        else
        {
            Warn(message);
        }
    }

    public void Warn(string warning)
    {
        lock (_lock)
        {
            if (_warnings.Count < MaxListed)
            {
                _warnings.Add(warning);
            }
        }
    }

    public void Note(string note)
    {
        lock (_lock)
        {
            _notes.Add(note);
        }
    }

    public void CountStates(string storage, CopyCounts more)
    {
        lock (_lock)
        {
            _states[storage] = Add(_states.GetValueOrDefault(storage), more);
        }
    }

    public void CountReminders(CopyCounts more)
    {
        lock (_lock)
        {
            _reminders = Add(_reminders, more);
        }
    }

    public void Show(string progress)
    {
        lock (_lock)
        {
            _shownAt = Stopwatch.GetTimestamp();
            copy.Progress.WriteLine(TerminalText.EscapeFor(copy.Progress, progress));
        }
    }

    /// <summary>Handles records in parallel. The failure of one record is a problem, and does not stop the others.</summary>
    public async Task ForEachAsync<T>(
        string step, IReadOnlyCollection<T> records, Func<T, Task> handle, CancellationToken cancellationToken)
    {
        if (records.Count == 0)
        {
            return;
        }

        var done = 0;
        Show($"{step}: 0 of {records.Count}");
        var options = new ParallelOptions { MaxDegreeOfParallelism = copy.Parallelism, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(records, options, async (record, _) =>
        {
            try
            {
                await handle(record).ConfigureAwait(false);
            }
            catch (Exception exception) when (CopyException.IsProviderFailure(exception, cancellationToken))
            {
                ReportFailure(CopyException.Describe($"copy the {record}", exception));
            }

            lock (_lock)
            {
                done++;
                if (Stopwatch.GetElapsedTime(_shownAt) >= ProgressInterval)
                {
                    Show($"{step}: {done} of {records.Count}");
                }
            }
        }).ConfigureAwait(false);
    }

    public CopyReport CreateReport() => new()
    {
        States = _states,
        Reminders = _reminders,
        Problems = _problems,
        ProblemCount = ProblemCount,
        Warnings = _warnings,
        Notes = _notes,
        IsLast = isLast,
        Elapsed = Stopwatch.GetElapsedTime(_started),
    };

    private static CopyCounts Add(CopyCounts counts, CopyCounts more) =>
        new(counts.Written + more.Written, counts.Unchanged + more.Unchanged, counts.Removed + more.Removed);

    private void ReportFailure(string message)
    {
        if (Problem(CopyProblemKind.ProviderFailed, message) >= MaxFailures)
        {
            throw new CopyException(
                CopyProblemKind.ProviderFailed,
                $"The pass stopped, because {MaxFailures} records failed. Remove the cause, and repeat the pass.");
        }
    }
}
