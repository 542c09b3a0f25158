namespace Orleans.Doozer.Operations.Health;

/// <summary>A stream provider, job or access token that needs attention. The public properties are fields of JSON.</summary>
/// <param name="Store">The name of its store.</param>
/// <param name="Kind"><c>provider</c>, <c>job</c> or <c>token</c>.</param>
/// <param name="Name">Its name, which for a provider is <c>SERVICE/PROVIDER</c>.</param>
/// <param name="Problem">A clause about a provider, or else a predicate of the job or the token.</param>
internal sealed record StoreWarning(string Store, string Kind, string Name, string Problem)
{
    public override string ToString() => Kind == "provider" ? $"{Kind} {Name}: {Problem}" : $"{Kind} {Name} {Problem}";
}

/// <summary>
/// Collects the warnings about one store's data, for <c>doozer status</c> and the web UI's overview. Its callers only read, so
/// that both warn of the same things.
/// </summary>
internal sealed class StoreWarnings(string store, DateTimeOffset now)
{
    /// <summary>The number of jobs that one request examines, because parsing a state with its history is expensive.</summary>
    internal const int MaxJobsExamined = 10_000;

    // An outage makes every job late, and their warnings must not bury the others.
    private const int MaxJobsListed = 10;

    private readonly List<StoreWarning> listed = [];

    /// <summary>Gets the glob of the files for <see cref="AddJobsAsync"/>.</summary>
    internal static string JobGlob { get; } = JobFiles.AllOf("*");

    internal string Store => store;

    internal IReadOnlyList<StoreWarning> Listed => listed;

    /// <summary>Gets the number of jobs that need attention and are not listed.</summary>
    internal int OmittedJobs { get; private set; }

    /// <summary>Gets a clause for each part of the store whose warnings are unknown.</summary>
    internal List<string> Unexamined { get; } = [];

    internal void AddProvider(StreamFiles files, StreamTotals totals)
    {
        if (totals.Problem is { } problem)
        {
            string name = files.Root[(OrleansFiles.Streams.Length + 1)..];
            listed.Add(new(store, "provider", name, $"{problem}; 'doozer streams' shows why"));
        }
    }

    internal void AddToken(string name, TokenQuota quota)
    {
        if (quota.Problem is { } problem)
        {
            listed.Add(new(store, "token", name, problem));
        }
    }

    /// <summary>Examines the files of jobs in the order of a walk, in which a job's claim precedes its state.</summary>
    internal async Task AddJobsAsync(IAsyncEnumerable<DoozerEntry> files)
    {
        string? claimed = null;
        int examined = 0;
        int troubled = 0;
        await foreach (DoozerEntry file in files.ConfigureAwait(false))
        {
            if (JobFiles.Find(file.Path) is not (var directory, var isState))
            {
                continue;
            }

            if (!isState)
            {
                claimed = directory;
                continue;
            }

            if (examined == MaxJobsExamined)
            {
                Unexamined.Add($"only the first {MaxJobsExamined} jobs were examined; 'doozer jobs' lists all");
                return;
            }

            examined++;
            if (FindProblem(file, isClaimed: claimed == directory) is not { } problem)
            {
                continue;
            }

            troubled++;
            if (troubled <= MaxJobsListed)
            {
                listed.Add(new(store, "job", DoozerPath.Unescape(directory), problem));
            }
            else
            {
                OmittedJobs++;
            }
        }
    }

    private string? FindProblem(DoozerEntry file, bool isClaimed) => JobState.Parse(file.Value.Span) is { } state
        ? JobProblems.Describe(state, isClaimed, now)
        : $"has a state that cannot be read; inspect {file.Path}";
}
