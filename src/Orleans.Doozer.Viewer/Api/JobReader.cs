using Microsoft.Extensions.Primitives;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Operations.Jobs;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Selects the jobs to list. The matching jobs that <paramref name="First"/> names precede the others.</summary>
internal sealed record JobQuery(string Search, bool OnlyProblems, StringValues First, int Limit);

/// <summary>Reads the <see cref="JobReport"/> of each job that a caller may see. It lists some, and counts the rest.</summary>
internal sealed class JobReader(StoreView view, Caller caller, Principal? token, DateTimeOffset now)
{
    private static readonly Glob States = Glob.Parse(JobFiles.StateOf("*"));

    /// <summary>Identifies the pending run, or else the one that waits for a retry. Its attempts share its due time.</summary>
    public static long? FindRun(JobState state) =>
        (state.Turn ?? JobRules.FindPlannedRetry(state)?.Turn)?.Due.ToUnixTimeMilliseconds();

    public async Task<JobsReply> ReadAsync(JobQuery query, CancellationToken cancellationToken)
    {
        var reply = new JobsReply(view.Revision.Value, now.ToUnixTimeMilliseconds());
        List<StoredJob> first = [];
        List<StoredJob> troubled = [];
        List<StoredJob> others = [];
        using var work = new SlowWorkLimiter();
        foreach (var step in view.WalkSteps(States))
        {
            if (work.ShouldYield)
            {
                await work.YieldAsync(cancellationToken);
            }

            if (step is not { } file || !token.Shows(file.Path))
            {
                continue;
            }

            if (reply.Count + reply.Unreadable == StoreWarnings.MaxJobsExamined)
            {
                reply.Unexamined++;
                continue;
            }

            var job = Load(file);
            if (job.Report(now) is not { } report)
            {
                reply.Unreadable++;
                continue;
            }

            reply.Count++;
            var group = others;
            if (report.Problem is not null)
            {
                reply.Problems++;
                group = troubled;
            }
            else if (query.OnlyProblems)
            {
                continue;
            }

            if (!job.Name.Contains(query.Search, StringComparison.OrdinalIgnoreCase))
            {
                continue;
            }

            reply.Matching++;
            if (query.First.Contains(job.Name))
            {
                group = first;
            }

            if (group.Count < query.Limit)
            {
                group.Add(job);
            }
        }

        reply.Jobs = DescribeLazily([.. first.Concat(troubled).Concat(others).Take(query.Limit)], caller, now);
        return reply;
    }

    /// <summary>Parses each job again while the response is sent, so that only one history is in memory.</summary>
    private static IEnumerable<JobInfo> DescribeLazily(List<StoredJob> jobs, Caller caller, DateTimeOffset now) =>
        jobs.Select(job => Describe(job, job.Report(now)!, caller, now));

    private static JobInfo Describe(StoredJob job, JobReport report, Caller caller, DateTimeOffset now) =>
        new(report.Name, job.File.Path, job.File.Revision.Value, report.Status, report.Cron, report.Zone, report.Paused)
        {
            Problem = report.Problem,
            Late = JobProblems.FindLateSince(report.State, job.Owner is not null, now) is not null,
            Warning = JobProblems.DescribeUnstarted(report.State, now),
            Next = report.Next?.ToUnixTimeMilliseconds(),
            RetryAt = report.RetryAt?.ToUnixTimeMilliseconds(),
            HeldRetryAt = report.RetryAt is null ? JobRules.FindPlannedRetry(report.State)?.At.ToUnixTimeMilliseconds() : null,
            Run = FindRun(report.State),
            HasRetry = JobRules.FindPlannedRetry(report.State) is not null,
            CanRun = JobControl.Run(report.State, job.Owner is not null, now) is not null,
            CanCancel = JobControl.Cancel(report.State, job.Owner is not null, force: false, by: "", now) is not null,
            Writable = caller.MayWrite(job.File.Path),
            Running = report.Running is { } run ? new(run.Owner, (run.Started ?? job.ClaimedAt)?.ToUnixTimeMilliseconds()) : null,
            History = [.. report.History.Select(Describe)],
        };

    private static JobAttemptInfo Describe(JobReport.PastRun run) => new(
        run.Manual, run.Attempt, run.Started.ToUnixTimeMilliseconds(), run.Ended.ToUnixTimeMilliseconds(), run.Owner, run.Outcome,
        run.Error, run.Exception);

    private StoredJob Load(DoozerEntry file)
    {
        var directory = JobFiles.Find(file.Path)!.Value.Name;
        var job = new StoredJob(DoozerPath.Unescape(directory), file);
        if (view.GetEntry(JobFiles.ClaimOf(directory)) is not { } claim || !token.Shows(claim.Path))
        {
            return job;
        }

        var (since, owner) = LockFile.Parse(claim.Value.Span);
        return job with { Owner = owner, ClaimedAt = since };
    }

    /// <summary>A job's state file, and the content of its claim if it has one.</summary>
    private sealed record StoredJob(string Name, DoozerEntry File, string? Owner = null, DateTimeOffset? ClaimedAt = null)
    {
        /// <summary>Returns null if the file does not contain a job's state.</summary>
        public JobReport? Report(DateTimeOffset now) =>
            JobState.Parse(File.Value.Span) is { } state ? new(Name, state, Owner, now) : null;
    }
}
