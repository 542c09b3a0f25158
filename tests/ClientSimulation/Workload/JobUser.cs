using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>Runs scheduled jobs with the real <see cref="JobService"/>. <paramref name="work"/> gives a run's duration.</summary>
internal sealed class JobUser(World world, AppProcess process, Func<TimeSpan> work)
{
    private static readonly IServiceScopeFactory Scopes =
        new ServiceCollection().BuildServiceProvider().GetRequiredService<IServiceScopeFactory>();

    /// <summary>The probability that an attempt fails.</summary>
    public double FailureRate { get; init; }

    /// <summary>Starts a process for jobs only. Its long polls return before they are probed.</summary>
    /// <remarks>Each probe follows a timeout exception, and those would take most of a long run's time.</remarks>
    public static AppProcess Launch(World world) => world.Launch(
        new() { SilenceTimeout = TimeSpan.FromSeconds(3), WatchWait = TimeSpan.FromSeconds(2.5) }, hasClockSkew: true);

    public void Start((string Name, Schedule Schedule)[] jobs)
    {
        foreach (var (name, schedule) in jobs.Where(job => !world.Turns.Covers(job.Name)))
        {
            world.Jobs.Register(name, schedule);
        }

        process.Host(new JobService(
            process.Client,
            Scopes,
            [.. jobs.Select(job => process.Bugs.Apply(Define(job.Name, job.Schedule)))],
            Options.Create(new ScheduledJobsOptions()),
            Options.Create(process.Options),
            NullLogger<JobService>.Instance,
            clock: process.Bugs.ApplyToJobClock(process.Machine)));
    }

    private ScheduledJob Define(string name, Schedule schedule) =>
        new(name, schedule.Plan, null, RunAsync) { Retries = new(RetryCheck.MaxRetries, RetryCheck.FirstDelay) };

    private async Task RunAsync(ScheduledRun run, CancellationToken stopping)
    {
        world.Note($"{process.Machine.Name} runs job {run.Job} due at {run.Due:s}, attempt {run.Attempt}");
        await process.SleepAsync(work(), stopping);
        if (!world.Turns.Covers(run.Job))
        {
            world.Retries.Stopped(run, process, stopping.IsCancellationRequested);
        }

        if (stopping.IsCancellationRequested)
        {
            // Many libraries report a cancellation with an exception type of their own.
            throw world.Chance(0.5) ? new OperationCanceledException(stopping) : new IOException("the call was canceled");
        }

        world.Jobs.Completed(run);
        if (world.Chance(FailureRate))
        {
            throw new InvalidOperationException("the work failed");
        }
    }
}
