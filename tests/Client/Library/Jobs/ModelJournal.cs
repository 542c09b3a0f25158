namespace Orleans.Doozer.Client.Tests.Jobs;

/// <summary>Records the runs of each job, and computes due times independently by stepping through the calendar.</summary>
internal sealed class ModelJournal(ModelWorld world, ModelStore store)
{
    private readonly Dictionary<string, List<(DateTimeOffset From, JobPlan Plan)>> _plans = [];
    private readonly Dictionary<string, List<Attempt>> _attempts = [];

    public int Runs => _attempts.Values.Sum(attempts => attempts.Count);

    public long? Save(JobStep.Save step, DateTimeOffset now)
    {
        var saved = store.Save(step);
        if (saved is not null)
        {
            _plans.TryAdd(step.Name, []);
            _plans[step.Name].Add((now, step.State.Plan));
        }

        return saved;
    }

    public (long Revision, int Lease)? Claim(JobStep.Run step, ModelProcess process)
    {
        var claim = store.Claim(step);
        if (claim is not null)
        {
            var turn = step.State.Turn!;
            Assert.True(world.Now >= turn.Due, $"{step.Name} of {turn.Due} began too early");
            var attempts = _attempts.TryGetValue(step.Name, out var known) ? known : _attempts[step.Name] = [];
            if (attempts.LastOrDefault() is { IsEnded: false } last)
            {
                // A run is never taken over from a healthy process.
                Assert.Equal(last.Turn with { Attempt = last.Turn.Attempt + 1 }, turn);
                Assert.True(last.Process.HadTroubleSince(last.Began), $"{step.Name} of {turn.Due} was begun again without a reason");
            }
            else
            {
                Assert.Equal(1, turn.Attempt);
            }

            attempts.Add(new(turn, process, world.Now));
        }

        return claim;
    }

    public long? End(string name, int lease, long revision, JobState state)
    {
        if (!store.IsHeld(JobFiles.ClaimOf(name), lease) || store.RevisionOf(JobFiles.StateOf(name)) != revision)
        {
            return null;
        }

        _attempts[name][^1].IsEnded = true;
        return store.End(name, state);
    }

    /// <summary>
    /// Checks that exactly one run covered each due time up to the given time, and that all runs have finished.
    /// </summary>
    public void Check(string name, DateTimeOffset until)
    {
        var due = FindDue(_plans[name], until);
        var runs = _attempts.GetValueOrDefault(name, []).Where(attempt => attempt.IsEnded).Select(attempt => attempt.Turn).ToList();
        var next = 0;
        foreach (var run in runs.Where(run => run.First <= until))
        {
            Assert.Equal(due[next], run.First);
            next += run.Count;
            Assert.True(next > due.Count || due[next - 1] == run.Due, $"{name}: the run of {run.First} ends with {run.Due} and not with {due[Math.Min(next, due.Count) - 1]}");
        }

        Assert.True(next >= due.Count, $"{name} was due at {due[Math.Min(next, due.Count - 1)]} and did not run");
    }

    private static List<DateTimeOffset> FindDue(List<(DateTimeOffset From, JobPlan Plan)> plans, DateTimeOffset until)
    {
        var due = new List<DateTimeOffset>();
        for (var i = 0; i < plans.Count; i++)
        {
            var end = i + 1 < plans.Count ? plans[i + 1].From : until;
            due.AddRange(Calendar.Find(plans[i].Plan, plans[i].From, end < until ? end : until));
        }

        return due;
    }

    private sealed class Attempt(JobTurn turn, ModelProcess process, DateTimeOffset began)
    {
        public JobTurn Turn => turn;

        public ModelProcess Process => process;

        public DateTimeOffset Began => began;

        public bool IsEnded { get; set; }
    }
}

/// <summary>Computes the due times of the model's expressions by stepping through seconds or days.</summary>
internal static class Calendar
{
    public static readonly JobPlan EachTenSeconds = new("*/10 * * * * *", "UTC");
    public static readonly JobPlan EachMinute = new("* * * * *", "UTC");
    public static readonly JobPlan AtHalfPastTwo = new("30 2 * * *", "Europe/Berlin");
    public static readonly JobPlan AtFour = new("0 4 * * *", "Europe/Berlin");

    /// <summary>Finds the due times after the start, up to the end.</summary>
    public static IEnumerable<DateTimeOffset> Find(JobPlan plan, DateTimeOffset after, DateTimeOffset until) =>
        plan == EachTenSeconds ? Every(TimeSpan.FromSeconds(10), after, until)
        : plan == EachMinute ? Every(TimeSpan.FromMinutes(1), after, until)
        : EachDay(plan == AtFour ? new(4, 0) : new(2, 30), after, until);

    private static IEnumerable<DateTimeOffset> Every(TimeSpan period, DateTimeOffset after, DateTimeOffset until)
    {
        for (var next = new DateTimeOffset(((after.UtcTicks / period.Ticks) + 1) * period.Ticks, TimeSpan.Zero); next <= until; next += period)
        {
            yield return next;
        }
    }

    /// <summary>
    /// Finds daily due times. In 2026, daylight saving time starts on March 29 at 01:00 UTC (clocks jump to 03:00) and ends on
    /// October 25 at 01:00 UTC (clocks return to 02:00).
    /// </summary>
    private static IEnumerable<DateTimeOffset> EachDay(TimeOnly time, DateTimeOffset after, DateTimeOffset until)
    {
        var (begin, end) = (new DateTimeOffset(2026, 3, 29, 1, 0, 0, TimeSpan.Zero), new DateTimeOffset(2026, 10, 25, 1, 0, 0, TimeSpan.Zero));
        for (var day = DateOnly.FromDateTime(after.UtcDateTime); day <= DateOnly.FromDateTime(until.UtcDateTime); day = day.AddDays(1))
        {
            // Use the first occurrence of the local time, or the transition if that time is skipped.
            var (summer, winter) = (new DateTimeOffset(day, time, TimeSpan.FromHours(2)), new DateTimeOffset(day, time, TimeSpan.FromHours(1)));
            var due = summer >= begin && summer < end ? summer : winter < begin || winter >= end ? winter : begin;
            if (due > after && due <= until)
            {
                yield return due.ToUniversalTime();
            }
        }
    }
}
