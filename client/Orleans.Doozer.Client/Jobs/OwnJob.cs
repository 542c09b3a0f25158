using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>A job that this process registers in the store once its application has started.</summary>
internal sealed class OwnJob(string name, TimeSpan timeout, TimeProvider time, CancellationToken started)
{
    // The client may be an application's own implementation, which cannot hold the jobs itself.
    private static readonly ConditionalWeakTable<IDoozer, ConcurrentDictionary<string, OwnJob>> ByClient = [];

    /// <summary>Records that an application will register its jobs through a client.</summary>
    public static void AddAll(IDoozer doozer, IServiceProvider services)
    {
        var timeout = services.GetRequiredService<IOptions<DoozerClientOptions>>().Value.RequestTimeout;
        var started = services.GetService<IHostApplicationLifetime>()?.ApplicationStarted ?? new(canceled: true);
        var jobs = ByClient.GetValue(doozer, _ => new());
        foreach (var job in services.GetServices<ScheduledJob>())
        {
            jobs[job.Name] = new(job.Name, timeout, DoozerClock.Of(services), started);
        }
    }

    /// <summary>Finds a job that is registered through a client.</summary>
    public static OwnJob? Find(IDoozer doozer, string name) =>
        ByClient.TryGetValue(doozer, out var jobs) ? jobs.GetValueOrDefault(name) : null;

    /// <summary>Waits for the job's file, for at most the request timeout.</summary>
    public async Task WaitForRegistrationAsync(IDoozer doozer, string path, CancellationToken cancellationToken)
    {
        // The first read reports an outage as such, and may wait for a silo's start.
        if (await ExistsAsync(cancellationToken).ConfigureAwait(false))
        {
            return;
        }

        using var limit = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            await doozer.WaitUntilAsync(path, () => ExistsAsync(either.Token), either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw DoozerException.From(DoozerErrorCode.NoEntry, $"there is no job '{name}': {DescribeDelay()}");
        }

        async Task<bool> ExistsAsync(CancellationToken token) =>
            (await doozer.StatAsync(path, cancellationToken: token).ConfigureAwait(false)).Exists;
    }

    private string DescribeDelay()
    {
        if (started.IsCancellationRequested)
        {
            return $"this process has not registered it within {timeout.TotalSeconds} s; check its log";
        }

        return "this process registers it after its start, and the application has not finished starting; call RunJobAsync from "
            + "a BackgroundService, not from StartAsync or a startup task";
    }
}
