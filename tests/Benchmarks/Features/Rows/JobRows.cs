using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows of scheduled jobs.</summary>
internal static class JobRows
{
    private const int Jobs = 50;

    // The jobs run only on request, so that the number of runs does not depend on time.
    private const string LeapDay = "0 0 29 2 *";

    public static Row[] All { get; } =
    [
        Row.Of("jobs: start", Client, Jobs, StartAsync),
        Row.Of("jobs: run", Client, Jobs, StartAsync, t => t.EachAsync(async i =>
            Require((await t.Doozer.RunJobAsync(NameOf(t, i))).Succeeded, true))),
        Row.Of("jobs: health check", Client, Jobs, StartAsync, async (_, services) =>
            Require((await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status, HealthStatus.Healthy)),
        Row.Of("jobs: jobs", Cli, Jobs, StartAsync, t => t.Cli.PrintAsync(t.Size, "jobs")),
        Row.Of("jobs: jobs show and pause", Cli, 100, StartAsync, t => t.SampleAsync(async i =>
        {
            await t.Cli.PrintAsync(1, "jobs", "show", NameOf(t, i));
            await t.Cli.RunAsync("jobs", "pause", NameOf(t, i));
        })),
        Row.Of("jobs: jobs", Http, Jobs, StartAsync, async t =>
            Require((await t.Api.GetAsync($"jobs?search={t.Name}-")).GetProperty("matching").GetInt32(), t.Size)),
        Row.Of("jobs: pause", Http, Jobs, StartAsync, t =>
            t.EachAsync(i => t.Api.PostAsync($"job?path=/job/{NameOf(t, i)}/state&command=pause"))),
    ];

    private static string NameOf(Trial trial, int job) => $"{trial.Name}-{trial.Keys[job]}";

    /// <summary>Starts an application, and waits until it has registered its jobs.</summary>
    private static async Task<IServiceProvider> StartAsync(Trial trial)
    {
        var from = await trial.Doozer.RevisionAsync();
        var services = await trial.StartHostAsync(services =>
        {
            services.AddHealthChecks().AddDoozerJobs();
            for (var job = 0; job < trial.Size; job++)
            {
                services.AddScheduledJob(NameOf(trial, job), LeapDay, (_, _) => Task.CompletedTask);
            }
        });
        await trial.Doozer.WatchAsync("/job/*/state", from.Next).DistinctBy(change => change.Path).Take(trial.Size).CountAsync();
        return services;
    }
}
