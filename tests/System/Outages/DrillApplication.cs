using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.SystemTests.Partitions;

namespace Orleans.Doozer.SystemTests.Outages;

internal enum DrillRole
{
    Storage,
    Routing,
    Client,
}

/// <summary>
/// One process of an application with default timeouts. It writes and watches its own file, reads those of all processes, holds a
/// lock, and prints each <see cref="DrillEvent"/>.
/// </summary>
internal sealed record DrillApplication(string Name, DrillRole Role, string Address, int Port, string[] StorageHosts, string[] Names)
{
    public const string Command = "drill-application";
    public const int SiloPortOffset = 10_000;
    public const int RegisterPortOffset = 15_000;

    /// <summary>The delay between the end of a call and the start of the next.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Gets whether the process also runs the <see cref="GrainLoad"/>.</summary>
    public bool RunsGrains { get; init; }

    public static async Task<int> RunAsync(string settings)
    {
        var application = JsonSerializer.Deserialize<DrillApplication>(settings)!;
        using var host = application.Build();
        await host.StartAsync();
        Print(new(DrillEventKind.Started, Value: host.Services.GetService<ILocalSiloDetails>()?.SiloAddress.ToParsableString()));
        var doozer = host.Services.GetRequiredService<IDoozer>();
        var stop = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        await Task.WhenAll(
            RepeatAsync(number => application.WriteAsync(doozer, number, stop), DrillEventKind.CallFailed, stop),
            RepeatAsync(number => application.ReadAsync(doozer, number, stop), DrillEventKind.CallFailed, stop),
            RepeatAsync(number => HoldAsync(doozer, number, stop), DrillEventKind.CallFailed, stop),
            RepeatAsync(_ => application.WatchAsync(doozer, stop), DrillEventKind.WatchFailed, stop),
            RepeatAsync(_ => TickAsync(), DrillEventKind.CallFailed, stop),
            application.RunsGrains ? new GrainLoad(application.Name, host.Services).RunAsync(stop) : Task.CompletedTask,
            host.WaitForShutdownAsync());
        return 0;
    }

    public static void Print(DrillEvent happened) => Console.WriteLine(JsonSerializer.Serialize(happened));

    public static async Task RepeatAsync(Func<int, Task> step, DrillEventKind failure, CancellationToken stop)
    {
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            try
            {
                await step(number);
            }
            catch (Exception exception)
            {
                Print(new(failure, Value: $"{exception.GetType().Name}: {exception.Message}"));
            }

            await Task.Delay(Pause, CancellationToken.None);
        }
    }

    private static string FileOf(string name) => $"/drill/{name}";

    private static Task TickAsync()
    {
        Print(new(DrillEventKind.Tick));
        return Task.CompletedTask;
    }

    // Each hold has its own name, so that the drill does not wait for the lease of an earlier one to expire.
    private static async Task HoldAsync(IDoozer doozer, int number, CancellationToken stop)
    {
        await using var held = await doozer.AcquireLockAsync($"drill-{Environment.ProcessId}-{number}", stop);
        var acquired = new DrillEvent(DrillEventKind.LockAcquired);
        Print(acquired);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stop);
        await Task.Delay(Timeout.Infinite, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Print(new(DrillEventKind.LockLost, Began: acquired.Time));
    }

    private async Task WriteAsync(IDoozer doozer, int number, CancellationToken stop)
    {
        var value = $"{Environment.ProcessId}-{number}";
        Print(new(DrillEventKind.WriteBegan, FileOf(Name), value));
        await doozer.SetAsync(FileOf(Name), Encoding.UTF8.GetBytes(value), Revision.Clobber, stop);
        Print(new(DrillEventKind.Write, FileOf(Name), value));
    }

    private async Task ReadAsync(IDoozer doozer, int number, CancellationToken stop)
    {
        var path = FileOf(Names[number % Names.Length]);
        var began = Stopwatch.GetTimestamp();
        var entry = await doozer.GetAsync(path, cancellationToken: stop);
        Print(new(DrillEventKind.Read, path, entry?.Text, began));
    }

    private async Task WatchAsync(IDoozer doozer, CancellationToken stop)
    {
        await foreach (var change in doozer.WatchAsync(FileOf(Name), null, stop))
        {
            Print(new(DrillEventKind.Change, change.Path, change.Text));
        }
    }

    private IHost Build()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Logging.AddDrillConsole()
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
            .SetMinimumLevel(LogLevel.Warning).AddFilter("Orleans.Doozer", LogLevel.Information);
        string[] registers = [.. StorageHosts.Select(RegisterOf)];
        if (Role == DrillRole.Client)
        {
            builder.UseOrleansClient(client => client.UseDoozerClustering(registers).UseDoozer());
            return builder.Build();
        }

        builder.UseOrleans(silo =>
        {
            silo.ConfigureEndpoints(IPAddress.Parse(Address), Port + SiloPortOffset, Port + 20_000)
                .UseDoozerClustering(RegisterOf(Address), registers, directory: null);
            if (Role == DrillRole.Storage)
            {
                silo.AddDoozer(store => store.DataDirectory = Path.GetFullPath(Name)).AddDoozerEndpoints(endpoints =>
                {
                    endpoints.Listen = $"{Address}:{Port}";
                    endpoints.Insecure = true;
                });
            }

            if (RunsGrains)
            {
                GrainLoad.Configure(silo);
            }
        });
        builder.Services.AddDoozerClient();
        return builder.Build();
    }

    private string RegisterOf(string host) => $"{host}:{Port + RegisterPortOffset}";
}
