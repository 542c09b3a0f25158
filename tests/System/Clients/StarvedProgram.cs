using System.CommandLine;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.SystemTests;

/// <summary>
/// A process that holds a lock and runs a job, and then blocks its whole thread pool until it reads a line. It prints each loss
/// with its timestamp.
/// </summary>
internal static class StarvedProgram
{
    public static Command CreateCommand()
    {
        var uri = new Argument<string>("uri");
        var transport = new Argument<string>("transport");
        var command = new Command("starved") { uri, transport };
        command.Hidden = true;
        command.SetAction(parsed => Run(parsed.GetRequiredValue(uri), parsed.GetRequiredValue(transport)));
        return command;
    }

    private static void Run(string uri, string transport)
    {
        var running = new TaskCompletionSource<CancellationToken>();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        if (transport == "cluster-client")
        {
            builder.UseOrleansClient(client => client.UseDoozerClustering(uri).UseDoozer());
        }
        else
        {
            builder.Services.AddDoozerClient(uri, options => options.SinglePort = transport == "tcp");
        }

        builder.Services.AddScheduledJob(transport, "* * * * * *", (_, stopping) =>
        {
            running.TrySetResult(stopping);
            return Task.Delay(Timeout.Infinite, stopping);
        });
        using var host = builder.Build();
        host.Start();
        var job = running.Task.GetAwaiter().GetResult();
        var held = host.Services.GetRequiredService<IDoozer>().AcquireLockAsync(transport).GetAwaiter().GetResult();
        var resumed = new ManualResetEvent(false);
        held.Lost.Register(() => ReportAndBlock("lock", resumed));
        job.Register(() => ReportAndBlock("job", resumed));

        Starve(resumed);
        Console.WriteLine("starved");
        Console.ReadLine();
        resumed.Set();

        var isHeld = held.Transaction().Set($"/{transport}", "done").CommitAsync().GetAwaiter().GetResult().Succeeded;
        Console.WriteLine(isHeld && !job.IsCancellationRequested ? "kept" : "not kept");
    }

    private static void ReportAndBlock(string name, WaitHandle resumed)
    {
        Console.WriteLine($"lost {name} {Stopwatch.GetTimestamp()}");
        resumed.WaitOne();
    }

    private static void Starve(WaitHandle resumed)
    {
        ThreadPool.GetMinThreads(out var threads, out var completionThreads);
        if (!ThreadPool.SetMaxThreads(threads, completionThreads))
        {
            throw new InvalidOperationException("the thread pool cannot be limited");
        }

        for (var i = 0; i < threads + 100; i++)
        {
            ThreadPool.QueueUserWorkItem(_ => resumed.WaitOne());
        }
    }
}
