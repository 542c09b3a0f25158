using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Jobs;
using Doozer.Cli.Locks;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Jobs;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer jobs</c></summary>
internal sealed class JobsCommand : Verb
{
    private static readonly VerbOption<bool> Json = VerbOption.Flag("--json");
    private static readonly VerbOption<bool> Force = VerbOption.Flag("--force");
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    internal override string Name => "jobs";

    internal override string Arguments => "[show|run|cancel|pause|resume|forget <name>]";

    internal override string Summary => "list scheduled jobs, or inspect or control one";

    internal override string Details => """
        Prints each job's schedule, next due time, current state and last result. Jobs
        come from applications (AddScheduledJob) and from 'doozer job'. A job that fails,
        exceeds its time limit or is over a minute late gets a warning on standard error.

          show    prints the job's last 10 attempts, and its latest stack trace
          run     runs the job now, in one of its processes; warns if none starts it
                  within 2 s
          cancel  cancels the current run, or a waiting retry; warns if the run does not
                  stop within 2 s
          pause   stops scheduled runs; 'run' still works, and a current run continues
          resume  resumes the schedule at the next due time, and releases a retry that
                  the pause has held; 'cancel' drops that retry beforehand
          forget  deletes the state of a job that no program has anymore; a program that
                  still has the job recreates it

          --json   print the list, or the job of 'show', as JSON. A status is idle,
                   pending, running, timedOut, canceling, retrying, paused, failed,
                   canceled or interrupted
          --force  with 'cancel': free the job even if its run does not stop. The hung
                   code may then overlap with the next run

        Exit codes: 1 the job is already running ('run', 'forget') or has nothing to cancel;
        3 there is no such job.

        """;

    internal override int ArgumentsMin => 0;

    internal override int ArgumentsMax => 2;

    internal override IEnumerable<VerbOption> OwnOptions => [Json, Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string action = context.Arguments switch
        {
            [] => "list",
            [var word, _] when Choices.Contains(word) => word,
            _ => throw new UsageException($"{Name}: wrong arguments, usage: doozer {Usage}", Name),
        };
        bool isQuery = action is "list" or "show";
        if ((context.Get(Json) && !isQuery) || (context.Get(Force) && action != "cancel"))
        {
            throw new UsageException($"{Name}: --json applies to the list and to 'show', and --force to 'cancel'", Name);
        }

        using Session session = await context.OpenSessionAsync(cancellationToken);
        if (action == "list")
        {
            await ListAsync(context, session, cancellationToken);
            return ExitCode.Success;
        }

        await using LockClient store = await LockClient.OpenAsync(
            session, context.Console, new() { RequestTimeout = session.OutageTimeout }, "jobs", cancellationToken);
        var jobs = new JobStore(store.Client);
        await (isQuery ? ShowAsync(context, jobs, cancellationToken) : ControlAsync(context, jobs, cancellationToken));
        return ExitCode.Success;
    }

    private static string DirectoryOf(string name) => name.Length == 0 ? "%" : DoozerPath.Escape(name);

    private static async Task ShowAsync(VerbContext context, JobStore jobs, CancellationToken cancellationToken)
    {
        string name = context.Arguments[1];
        JobEntry job = await jobs.ReadAsync(DirectoryOf(name), cancellationToken);
        var report = new JobReport(name, job.State ?? throw JobStore.NotFound(name), job.Owner, context.Console.Time.GetUtcNow());
        context.Output.Write(context.Get(Json) ? JobReportJson.Format(report) : JobText.Details(report));
    }

    private static async Task ControlAsync(VerbContext context, JobStore jobs, CancellationToken cancellationToken)
    {
        string action = context.Arguments[0];
        string name = context.Arguments[1];
        JobRetry? replaced = null;
        await jobs.ChangeAsync(DirectoryOf(name), (job, state, now) => action switch
        {
            "run" => Request(job, state, now),
            "cancel" => JobControl.Cancel(state, job.Owner is not null, context.Get(Force), StampText.CurrentAuthor, now)
                ?? throw new ExitException($"the job {name} has no run or retry to cancel", ExitCode.RevisionMismatch),
            "pause" => JobControl.Pause(state, job.Owner is not null, now),
            "resume" => JobControl.Resume(state, job.Owner is not null, now),
            _ => job.Owner is null ? null : throw Busy(name, job),
        }, cancellationToken);
        if (replaced is not null)
        {
            context.Console.WriteError(
                $"doozer: this run of {name} replaces the retry that was planned for {JobText.Format(replaced.At)}");
        }

        if (action == "run" && !await WaitAsync(state => state.Turn is not { Attempt: 0 }))
        {
            context.Console.WriteError(
                $"doozer: no process has started the job {name} yet; the run stays requested. {JobProblems.NoProcessRemedy}");
        }

        if (action == "cancel" && !await WaitAsync(state => JobRules.FindCancellation(state) is null))
        {
            context.Console.WriteError($"doozer: the run of {name} has not stopped yet; the cancellation stays requested. If it "
                + "hangs, restart its process, or add --force, which lets the next run overlap with it");
        }

        JobState Request(JobEntry job, JobState state, DateTimeOffset now)
        {
            replaced = JobRules.FindPlannedRetry(state);
            return JobControl.Run(state, job.Owner is not null, now) ?? throw Busy(name, job);
        }

        async Task<bool> WaitAsync(Predicate<JobState> hasEffect)
        {
            try
            {
                for (TimeSpan waited = default; waited < JobProblems.ReactionTime; waited += PollInterval)
                {
                    await context.Console.DelayAsync(PollInterval, cancellationToken);
                    if ((await jobs.ReadAsync(DirectoryOf(name), cancellationToken)).State is not { } state || hasEffect(state))
                    {
                        return true;
                    }
                }
            }
            catch (Exception exception) when (exception is OperationCanceledException or DoozerException or CommandException)
            {
                // The request is stored, so the command has succeeded. The caller reports that no effect was seen.
            }

            return false;
        }
    }

    private static ExitException Busy(string name, JobEntry job) => new(
        job.Owner is { } owner ? $"the job {name} is already running: {owner}" : $"the job {name} already has a pending run",
        ExitCode.RevisionMismatch);

    private static async Task ListAsync(VerbContext context, Session session, CancellationToken cancellationToken)
    {
        var token = new CurrentToken(session, context.Console);
        var files = (await token.ListAsync($"{JobFiles.Directory}/**", cancellationToken)).ToDictionary(file => file.Path);
        List<JobReport> jobs = [];
        foreach ((string path, DoozerEntry file) in files)
        {
            if (JobFiles.Find(path) is not (var name, IsState: true))
            {
                continue;
            }

            if (JobState.Parse(file.Value.Span) is not { } state)
            {
                context.Console.WriteWarning($"{path} is not listed, because it is not a job's state; read it with 'doozer get'");
                continue;
            }

            string? owner = files.TryGetValue(JobFiles.ClaimOf(name), out var claim) ? LockList.Split(claim).Owner : null;
            jobs.Add(new(Uri.UnescapeDataString(name), state, owner, context.Console.Time.GetUtcNow()));
        }

        token.QualifyEmptyList(jobs.Count, "jobs");
        if (context.Get(Json))
        {
            context.Output.Write(JobReportJson.Format(jobs));
            return;
        }

        // The warnings follow the table, so that a long list does not scroll them away.
        context.Output.Write(JobText.List(jobs));
        await context.Output.FlushAsync(cancellationToken);
        foreach (JobReport job in jobs.Where(job => job.Problem is not null))
        {
            context.Console.WriteError(ServerError.Printable($"doozer: the job {job.Name} {job.Problem}"));
        }
    }
}
