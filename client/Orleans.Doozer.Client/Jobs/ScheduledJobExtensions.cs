using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer;

#pragma warning disable IDE0130 // A hosting verb lives where .NET users look for it.

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Jobs that run once when they are due, however many processes have them. <see cref="IDoozer"/> has to be registered too.</summary>
public static class ScheduledJobExtensions
{
    /// <summary>Runs a job when it is due, in one of all processes that call this with the same name.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The job's name: any text that no other job of the cluster has.</param>
    /// <param name="cron">When it is due: <c>minute hour day month weekday</c>, as in <c>0 2 * * *</c> for each night at two. A sixth field before them is the second.</param>
    /// <param name="configure">Changes settings.</param>
    /// <typeparam name="T">The job. A new instance is made for each run.</typeparam>
    /// <exception cref="ArgumentException">The expression, the name or a setting is wrong; the message says how.</exception>
    public static IServiceCollection AddScheduledJob<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, string name, string cron, Action<ScheduledJobOptions>? configure = null)
        where T : class, IScheduledJob
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddScoped<T>();
        return services.AddScheduledJob(name, cron, static (run, stopping) => run.Services.GetRequiredService<T>().RunAsync(run, stopping), configure);
    }

    /// <summary>The same for a job that is a method.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The job's name.</param>
    /// <param name="cron">When it is due.</param>
    /// <param name="job">What is to be done. <see cref="ScheduledRun.Services"/> has the services that it needs.</param>
    /// <param name="configure">Changes settings.</param>
    /// <exception cref="ArgumentException">The expression, the name or a setting is wrong; the message says how.</exception>
    public static IServiceCollection AddScheduledJob(
        this IServiceCollection services, string name, string cron, Func<ScheduledRun, CancellationToken, Task> job, Action<ScheduledJobOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(cron);
        ArgumentNullException.ThrowIfNull(job);
        var options = new ScheduledJobOptions();
        configure?.Invoke(options);
        if (options.Describe() is { } problem)
        {
            throw new ArgumentException($"The job '{name}' is wrong: {problem}.", nameof(configure));
        }

        var plan = new JobPlan(cron, JobZone.Normalize(options.TimeZone), options.StartWithin);
        var added = new ScheduledJob(name, plan, options.TimeLimit, job);
        if (added.Directory.Length > JobFiles.LongestName)
        {
            throw new ArgumentException($"The name of the job '{name}' takes {added.Directory.Length} characters in a path; at most {JobFiles.LongestName} are allowed.", nameof(name));
        }

        if (services.Any(service => service.ServiceType == typeof(ScheduledJob) && ((ScheduledJob)service.ImplementationInstance!).Name == name))
        {
            throw new ArgumentException($"There are two jobs '{name}', and only one of them would run. Give each another name.", nameof(name));
        }

        try
        {
            JobSchedule.Parse(plan.Cron, plan.Zone);
        }
        catch (FormatException exception)
        {
            throw new ArgumentException($"The job '{name}' is wrong: {exception.Message}", nameof(cron), exception);
        }

        if (!services.Any(service => service.ServiceType == typeof(JobService)))
        {
            services.AddOptions<ScheduledJobsOptions>().Validate(settings => settings.RunsAtOnce > 0, $"{nameof(ScheduledJobsOptions.RunsAtOnce)} must be at least 1");
            services.AddSingleton(provider => ActivatorUtilities.CreateInstance<JobService>(provider, Prerequisites.RequireClient(provider, nameof(AddScheduledJob))));
            services.AddWorker(provider => provider.GetRequiredService<JobService>());
        }

        return services.AddSingleton(added);
    }

    /// <summary>Adds a check that is degraded, and never unhealthy, when a job of this process failed in its last run or is late by more than a minute, or when the cluster is away.</summary>
    public static IHealthChecksBuilder AddDoozerJobs(this IHealthChecksBuilder builder, string name = "doozer-jobs", IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(new(name, provider => new JobHealthCheck(provider), HealthStatus.Degraded, tags));
    }
}
