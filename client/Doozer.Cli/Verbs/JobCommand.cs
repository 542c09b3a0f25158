using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Jobs;
using Doozer.Cli.Locks;
using Orleans.Doozer;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer job</c></summary>
internal sealed class JobCommand : Verb
{
    private static readonly TimeSpan DefaultLease = TimeSpan.FromSeconds(20);
    private static readonly VerbOption<TimeSpan?> LeaseTime = VerbOption.Duration("--lease");
    private static readonly VerbOption<string?> Zone = VerbOption.Text("--zone");
    private static readonly VerbOption<long?> Retries = VerbOption.Integer("--retries", 0);
    private static readonly VerbOption<TimeSpan?> RetryDelay = VerbOption.Duration("--retry-delay");

    internal override string Name => "job";

    internal override string Arguments => "<name> <cron> -- <command>";

    internal override string Summary => "run a command when it is due, on one machine each time";

    internal override string Details => """
        Start this on several machines, with the same <name>. Each time that <cron> is due,
        one of them runs <command>:

          doozer job nightly-report '0 2 * * *' -- ./report.sh --all

        <cron> is 'minute hour day month weekday'; an optional first field is the second.
        Sunday is 0 or 7, unlike in Quartz. To require both a day and a weekday, write +
        before the weekday. An expression that other schedulers read differently is rejected.
        It runs until you interrupt it. 'doozer jobs' shows the last run and its result.

          --zone NAME   the time zone of <cron>: an IANA name such as Europe/Berlin, or
                        a Windows name (default UTC)
          --lease TIME  how long the others wait if this machine crashes, from 1s to 24h
                        (default 20s)
          --retries N   how many times a failed run is retried (default 0)
          --retry-delay TIME
                        the delay before the first retry; it doubles each time, up to
                        1h (default 30s)

        Due times missed while no machine was running are covered by one run. If a machine
        crashes or loses the cluster, another one retries the command. As with
        'doozer lock', the command is terminated when its run is lost or canceled, and
        receives signals, DOOZER_LOCK_TOKEN and DOOZER_LOCK_FILE. It also receives:
          DOOZER_JOB_DUE      the due time, such as 2026-01-31T02:00:00Z
          DOOZER_JOB_COUNT    the number of due times that this run covers; 0 for a
                              manual run
          DOOZER_JOB_ATTEMPT  greater than 1 if an earlier attempt failed or was interrupted

        An interrupt is forwarded to the command. The exit code is then that of the
        command, or 0 if none is running. Other exit codes:
          125  the cluster rejected this client
          127  the command was not found

        """;

    internal override int ArgumentsMin => 2;

    internal override int ArgumentsMax => 2;

    internal override bool TakesCommand => true;

    internal override bool HandlesTimeout => true;

    internal override IEnumerable<VerbOption> OwnOptions => [LeaseTime, Zone, Retries, RetryDelay];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string name = context.Arguments[0];
        var plan = new JobPlan(context.Arguments[1], JobZone.Normalize(context.Get(Zone) ?? "UTC"));
        TimeSpan leaseTime = context.Get(LeaseTime) ?? DefaultLease;
        if (leaseTime < TimeSpan.FromSeconds(1) || leaseTime > TimeSpan.FromHours(24)
            || name.Length == 0 || DoozerPath.Escape(name).Length > JobFiles.MaxNameLength)
        {
            throw new UsageException($"the name must have 1 to {JobFiles.MaxNameLength} characters, and --lease must be from 1s "
                + "to 24h", Name);
        }

        var retries = new JobRetryPolicy(
            (int)(context.Get(Retries) ?? 0), context.Get(RetryDelay) ?? JobRetryPolicy.DefaultDelay);
        if (retries.FirstDelay <= TimeSpan.Zero || retries.FirstDelay > JobRetryPolicy.MaxDelay)
        {
            throw new UsageException("--retry-delay must be more than 0 and at most 1h", Name);
        }

        try
        {
            plan = plan with { Cron = CronDialects.Resolve(plan.Cron, plan.Zone) };
        }
        catch (FormatException exception)
        {
            throw new UsageException(exception.Message.Split('\n')[0], Name);
        }

        try
        {
            using var signals = new CommandSignals();
            using Session session = await context.OpenSessionAsync(cancellationToken);
            session.ReportOutages();
            var options = new DoozerClientOptions
            {
                LeaseTime = leaseTime,
                Owner = context.Owner,
                RequestTimeout = CallDeadline.MaxTimeout,
            };
            await using LockClient store =
                await LockClient.OpenAsync(session, context.Console, options, "jobs", cancellationToken);
            var job = new CommandJob(context, store, DoozerPath.Escape(name), plan, leaseTime, signals) { Retries = retries };
            return await job.RunAsync(cancellationToken);
        }
        catch (Exception exception) when (
            exception is OperationCanceledException or DoozerOutcomeUnknownException && cancellationToken.IsCancellationRequested)
        {
            // No command was running, and an interrupt is the normal way to stop a job runner.
            return ExitCode.Success;
        }
        catch (Exception exception) when (ExitCode.IsOrdinary(exception))
        {
            throw new ExitException(exception.Message, ExitCode.LockFailure);
        }
    }
}
