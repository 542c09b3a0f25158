using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.StoppingApplication;

/// <summary>A job that runs until the application stops, finishes its batch, and then calls a grain if it has Orleans.</summary>
internal sealed class BillingJob(Settings settings) : IScheduledJob
{
    public const string Name = "bill";
    private static readonly TaskCompletionSource Running = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Requests a run, and returns when it has begun.</summary>
    public static async Task StartAsync(IDoozer doozer)
    {
        // RunJobAsync of 3e069af6 does not wait for the job's registration.
        while (await doozer.GetAsync($"/job/{Name}/state") is null)
        {
            await Task.Delay(20);
        }

        using var waiting = new CancellationTokenSource();
        var result = doozer.RunJobAsync(Name, waiting.Token);
        await await Task.WhenAny(Running.Task, result);
        await waiting.CancelAsync();
    }

    public async Task RunAsync(ScheduledRun run, CancellationToken cancellationToken)
    {
        Running.TrySetResult();
        await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(settings.Work, CancellationToken.None);
        if (run.Services.GetService<IGrainFactory>() is { } grains)
        {
            await grains.GetGrain<ILedgerGrain>(Name).PostAsync();
        }
    }
}

/// <summary>An elected service that finishes its batch when it is stopped, and then sends the queued items.</summary>
internal sealed class Sender(Settings settings, Channel<int> queue) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Events.Print("leads");
        await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(settings.Work, CancellationToken.None);
        if (settings.SenderDrains)
        {
            await foreach (var _ in queue.Reader.ReadAllAsync(CancellationToken.None))
            {
                Events.Print("sent");
            }
        }

        while (queue.Reader.TryRead(out _))
        {
            Events.Print("sent");
        }

        Events.Print("sender");
    }
}

/// <summary>A plain hosted service that passes its last items to the sender when it stops, and closes the queue.</summary>
internal sealed class Collector(Settings settings, Channel<int> queue) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(settings.Collecting, cancellationToken);
        Events.Print("collector");
        for (var item = 0; item < settings.Items; item++)
        {
            await queue.Writer.WriteAsync(item, cancellationToken);
        }

        queue.Writer.Complete();
    }
}
