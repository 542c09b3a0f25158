using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.Cluster;
using Doozer.Cli.Jobs;
using Doozer.Cli.Locks;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer jobs</c></summary>
internal sealed class JobsCommand : Verb
{
    private const string Time = "yyyy-MM-dd'T'HH:mm:ss'Z'";
    private const string Remedy = "Start a process that has the job; if it was removed or renamed, use 'doozer jobs forget'";
    private static readonly TimeSpan LateAfter = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    internal override string Name => "jobs";

    internal override string Arguments => "[run|pause|resume|forget <name>]";

    internal override string Summary => "list scheduled jobs, or run, pause, resume or forget one";

    internal override string Details => """
        Prints each job's schedule, next due time, current state and last result. Jobs
        come from applications (AddScheduledJob) and from 'doozer job'. A job that is more
        than a minute late gets a warning on standard error.

          run     runs the job now, in one of its processes; warns if none starts it
                  within 2 s
          pause   stops scheduled runs; 'run' still works, and a current run continues
          resume  resumes the schedule at the next due time
          forget  deletes the state of a job that no program has anymore; a program that
                  still has the job recreates it

        Exit codes: 1 the job is already running, so 'run' and 'forget' do nothing; 3 there
        is no such job.

        """;

    internal override int ArgumentsMin => 0;

    internal override int ArgumentsMax => 2;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        if (context.Arguments.Count == 1
            || (context.Arguments.Count == 2 && context.Arguments[0] is not ("run" or "pause" or "resume" or "forget")))
        {
            throw new UsageException($"{Name}: wrong arguments, usage: doozer {Usage}", Name);
        }

        using Session session = await context.OpenSessionAsync(cancellationToken);
        if (context.Arguments.Count == 0)
        {
            context.Output.Write(await ListAsync(new CurrentToken(session, context.Console), context.Console, cancellationToken));
            return ExitCode.Success;
        }

        string name = context.Arguments[1];
        await using LockClient store = await LockClient.OpenAsync(
            session, context.Console, new() { RequestTimeout = session.OutageTimeout }, "jobs", cancellationToken);
        var jobs = new JobStore(store.Client);
        string directory = name.Length == 0 ? "%" : DoozerPath.Escape(name);
        await jobs.ChangeAsync(directory, (job, state, now) => context.Arguments[0] switch
        {
            "run" => JobRules.RequestRun(state, now) ?? throw Busy(name, job),
            "pause" => JobRules.Pause(state),
            "resume" => JobRules.Resume(state, job.Owner is not null),
            _ => job.Owner is null ? null : throw Busy(name, job),
        }, cancellationToken);
        if (context.Arguments[0] == "run" && !await HasStartedAsync(jobs, directory, context.Console, cancellationToken))
        {
            context.Console.WriteError($"doozer: no process has started the job {name} yet; the run stays requested. {Remedy}");
        }

        return ExitCode.Success;
    }

    private static async Task<bool> HasStartedAsync(
        JobStore jobs, string name, CliConsole console, CancellationToken cancellationToken)
    {
        try
        {
            for (TimeSpan waited = default; waited < StartTimeout; waited += PollInterval)
            {
                await console.DelayAsync(PollInterval, cancellationToken);
                if ((await jobs.ReadAsync(name, cancellationToken)).State?.Turn is not { Attempt: 0 })
                {
                    return true;
                }
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or DoozerException or CommandException)
        {
            // The request is stored, so the command has succeeded. The caller reports that no start was seen.
        }

        return false;
    }

    /// <summary>Uses this machine's clock, because reading the cluster's clock takes a write.</summary>
    private static void WarnIfLate(string name, JobState job, CliConsole console)
    {
        DateTimeOffset now = console.Time.GetUtcNow();
        JobTurn? waiting = job.Turn is { } turn && (!job.IsPaused || turn.Attempt == 0) ? turn : JobRules.FindDue(job, null, now);
        if (waiting is not null && now - waiting.First > LateAfter)
        {
            console.WriteError($"doozer: the job {ServerError.Printable(name)} is late: it has been due since "
                + $"{Format(waiting.First)}, and no process is running it. {Remedy}");
        }
    }

    private static ExitException Busy(string name, JobEntry job) => new(
        job.Owner is { } owner ? $"the job {name} is already running: {owner}" : $"the job {name} already has a pending run",
        ExitCode.RevisionMismatch);

    private static async Task<string> ListAsync(CurrentToken token, CliConsole console, CancellationToken cancellationToken)
    {
        var table = new TextTable("JOB", "DUE", "NEXT", "NOW", "LAST", "ENDED");
        var files = (await token.ListAsync($"{JobFiles.Directory}/**", cancellationToken))
            .ToDictionary(file => file.Path, file => file.Value);
        foreach ((string path, Google.Protobuf.ByteString content) in files)
        {
            if (JobFiles.Find(path) is not var (name, isState) || !isState || JobState.Parse(content.Span) is not { } job)
            {
                continue;
            }

            Google.Protobuf.ByteString? claim = files.GetValueOrDefault(JobFiles.ClaimOf(name));
            string now = claim is not null ? $"runs: {LockList.Split(claim).Owner}"
                : job.IsPaused ? "paused"
                : job.Turn is not null ? "begins"
                : "waits";
            if (claim is null)
            {
                WarnIfLate(Uri.UnescapeDataString(name), job, console);
            }

            string ended = job.Last switch
            {
                null => "",
                { Error: { } error } => $"failed: {error}",
                { } last => string.Create(
                    CultureInfo.InvariantCulture, $"well, after {(last.Ended - last.Began).TotalSeconds:0.0} s"),
            };
            table.Add(
                Uri.UnescapeDataString(name),
                $"{job.Plan.Cron} {job.Plan.Zone}",
                job.IsPaused ? "" : Format(job.Next),
                now,
                Format(job.Last?.Turn.Due),
                ended);
        }

        return table.ToString();
    }

    private static string Format(DateTimeOffset? time) => time?.UtcDateTime.ToString(Time, CultureInfo.InvariantCulture) ?? "";
}
