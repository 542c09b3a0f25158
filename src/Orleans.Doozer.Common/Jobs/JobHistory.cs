namespace Orleans.Doozer;

/// <summary>Keeps a job's recent attempts. They are part of its state, so they change atomically with it.</summary>
internal static class JobHistory
{
    /// <summary>The number of attempts that are kept.</summary>
    public const int MaxLength = 10;

    /// <summary>Returns the attempts, newest first. Of an earlier version's runs, only the last one is known.</summary>
    public static IReadOnlyList<JobAttempt> Of(JobState state)
    {
        var known = (state.History ?? [])
            .Where(attempt => attempt is { Turn: not null, Owner: not null, Outcome: not null }).ToList();

        // Interrupted attempts of the pending run may have displaced the last completed one.
        var isCurrent = known is [var newest, ..] && newest.Turn.IsSameRun(state.Turn);
        if (!isCurrent && state.Last is { Turn: not null } last && !known.Exists(attempt => attempt.Turn == last.Turn))
        {
            known.Insert(0, new(last.Turn, last.Began, last.Ended, last.Owner, last.Error));
        }

        return [.. known.Take(MaxLength)];
    }

    /// <summary>Determines whether an attempt's own process has recorded its end.</summary>
    public static bool Contains(JobState state, JobAttempt end) => Of(state)
        .Any(attempt => attempt.Turn == end.Turn && attempt.Ended == end.Ended && attempt.Outcome != JobAttempt.Interrupted);

    public static JobState Add(JobState state, JobAttempt attempt)
    {
        var earlier = Of(state).Take(MaxLength - 1);
        if (attempt.Exception is not null)
        {
            earlier = earlier.Select(each => each with { Exception = null });
        }

        return state with { History = [attempt, .. earlier] };
    }
}
