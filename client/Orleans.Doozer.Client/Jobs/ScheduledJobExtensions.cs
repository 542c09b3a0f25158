using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>
/// Registers scheduled jobs that run in one process each time they are due. <see cref="IDoozer"/> must also be registered.
/// </summary>
public static class ScheduledJobExtensions
{
    /// <summary>
    /// Runs a job when it is due, in one of the processes that register the same name. Jobs start after the application has
    /// started.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The job's name: any text that is unique in the cluster.</param>
    /// <param name="cron">
    /// The schedule: <c>minute hour day month weekday</c>, such as <c>0 2 * * *</c> for 02:00 every day. An optional first field
    /// is the second. Sunday is 0 or 7. To require both a day and a weekday, write <c>+</c> before the weekday.
    /// An expression that has another meaning in cron, Quartz or EventBridge is rejected.
    /// </param>
    /// <param name="configure">Configures the job.</param>
    /// <typeparam name="T">The job. A new instance is created for each run.</typeparam>
    /// <exception cref="ArgumentException">The expression, the name or an option is invalid.</exception>
    public static IServiceCollection AddScheduledJob<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, string name, string cron, Action<ScheduledJobOptions>? configure = null)
        where T : class, IScheduledJob
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddScoped<T>();
        return services.AddScheduledJob(
            name, cron, static (run, stopping) => run.Services.GetRequiredService<T>().RunAsync(run, stopping), configure);
    }

    /// <summary>Runs a delegate when it is due, in one of the processes that register the same name.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The job's name.</param>
    /// <param name="cron">The schedule, as a cron expression.</param>
    /// <param name="job">The work. It can resolve services from <see cref="ScheduledRun.Services"/>.</param>
    /// <param name="configure">Configures the job.</param>
    /// <exception cref="ArgumentException">The expression, the name or an option is invalid.</exception>
    public static IServiceCollection AddScheduledJob(
        this IServiceCollection services, string name, string cron, Func<ScheduledRun, CancellationToken, Task> job,
        Action<ScheduledJobOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(cron);
        ArgumentNullException.ThrowIfNull(job);
        var options = new ScheduledJobOptions();
        configure?.Invoke(options);
        if (options.FindProblem() is { } problem)
        {
            throw new ArgumentException($"The job '{name}' is invalid: {problem}.", nameof(configure));
        }

        var zone = JobZone.Normalize(options.TimeZone);
        var plan = new JobPlan(ResolveCron(name, cron, zone), zone, options.StartWithin);
        var retries = new JobRetryPolicy(options.MaxRetries, options.RetryDelay);
        var added = new ScheduledJob(name, plan, options.TimeLimit, job) { Retries = retries };
        if (added.Directory.Length > JobFiles.MaxNameLength)
        {
            throw new ArgumentException(
                $"The name of the job '{name}' takes {added.Directory.Length} characters in a path; "
                + $"at most {JobFiles.MaxNameLength} are allowed.",
                nameof(name));
        }

        if (services.Any(service => service.ServiceType == typeof(ScheduledJob)
            && ((ScheduledJob)service.ImplementationInstance!).Name == name))
        {
            throw new ArgumentException(
                $"There are two jobs '{name}', and only one of them would run. Give each a unique name.", nameof(name));
        }

        if (!services.Any(service => service.ServiceType == typeof(JobService)))
        {
            services.AddOptions<ScheduledJobsOptions>()
                .Validate(settings => settings.RunsAtOnce > 0, $"{nameof(ScheduledJobsOptions.RunsAtOnce)} must be at least 1");
            services.AddSingleton(CreateService);
            DoozerClock.AddTo(services);
            services.AddWorker(provider => provider.GetRequiredService<JobService>());
        }

        return services.AddSingleton(added);
    }

    private static string ResolveCron(string name, string cron, string zone)
    {
        try
        {
            return CronDialects.Resolve(cron, zone);
        }
        catch (FormatException exception)
        {
            throw new ArgumentException($"The job '{name}' is invalid: {exception.Message}", nameof(cron), exception);
        }
    }

    private static JobService CreateService(IServiceProvider provider)
    {
        var doozer = Prerequisites.RequireClient(provider, nameof(AddScheduledJob));
        OwnJob.AddAll(doozer, provider);
        return ActivatorUtilities.CreateInstance<JobService>(provider, doozer);
    }

    /// <summary>
    /// Adds a health check that is degraded, and never unhealthy, if a job of this process failed in its last run, has two
    /// recent failures that no retry repaired, exceeds its time limit, is more than a minute late or has another process's
    /// schedule. It is also degraded if the cluster is unreachable or would reject a job's writes.
    /// </summary>
    public static IHealthChecksBuilder AddDoozerJobs(
        this IHealthChecksBuilder builder, string name = "doozer-jobs", IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton(new ClusterHealthCheck(name));
        return builder.Add(new(name, provider => new JobHealthCheck(provider), HealthStatus.Degraded, tags));
    }
}
