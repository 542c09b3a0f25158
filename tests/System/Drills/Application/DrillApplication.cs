using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// The application of all drills: a silo or a client that runs the loads of its <see cref="NodePlan"/>. It logs to the standard
/// error, and prints each <see cref="DrillEvent"/>. The runbook tests build this folder from the packages, so it uses only their
/// public API.
/// </summary>
internal static class DrillApplication
{
    public const string Command = "drill-application";

    public static async Task<int> RunAsync(string settings)
    {
        var plan = JsonSerializer.Deserialize<NodePlan>(settings)!;
        using var host = Build(plan);
        await host.StartAsync();

        // The drill waits for the words that doozerd logs.
        await Console.Error.WriteLineAsync($"{plan.Name} serves on {plan.Address}");
        var stop = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var loads = Enum.GetValues<Loads>().Where(load => plan.Loads.HasFlag(load)).Select(load => load switch
        {
            Loads.Calls => new CallLoad(plan, host.Services.GetRequiredService<IDoozer>()).RunAsync(stop),
            Loads.Grains => new GrainLoad(plan.Name, host.Services).RunAsync(stop),
            Loads.Lock => LockLoad.RunAsync(plan, host.Services.GetRequiredService<IDoozer>(), stop),
            Loads.Watch => new WatchLoad(host.Services.GetRequiredService<IDoozer>(), DrillEvent.Print).RunAsync(stop),
            Loads.Neighbor => new NeighborLoad(plan).RunAsync(stop),
            Loads.Streams => new StreamLoad(plan, host.Services.GetRequiredService<IClusterClient>()).RunAsync(stop),
            Loads.Billing => host.Services.GetRequiredService<BillingLoad>().RunAsync(stop),

            // The host runs the jobs.
            _ => Task.CompletedTask,
        });

        // A load that throws must end the process.
        await foreach (var part in Task.WhenEach(loads.Append(host.WaitForShutdownAsync())))
        {
            await part;
        }

        return Environment.ExitCode;
    }

    private static IHost Build(NodePlan plan)
    {
        if (plan.HttpPort is not { } port)
        {
            return Configure(Host.CreateEmptyApplicationBuilder(null), plan).Build();
        }

        var application = Configure(WebApplication.CreateSlimBuilder(), plan).Build();
        application.Urls.Add($"http://{plan.Host}:{port}");
        OrderRoutes.Map(application);
        return application;
    }

    private static TBuilder Configure<TBuilder>(TBuilder builder, NodePlan plan)
        where TBuilder : IHostApplicationBuilder
    {
        builder.Configuration.AddEnvironmentVariables();
        builder.Services.Configure<DoozerOptions>(store => store.IsTemporary = true).AddHealthChecks();
        builder.Logging.ClearProviders().SetMinimumLevel(LogLevel.Warning).AddFilter("Orleans.Doozer", LogLevel.Information)
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
            .AddSimpleConsole(console =>
            {
                // The checks of a log look at each line separately, so an exception must be on the line of its entry.
                console.SingleLine = true;
                console.TimestampFormat = "HH:mm:ss.fff ";
            });
        switch (plan.Role)
        {
            case Role.Client:
                builder.Services.AddDoozerClient(plan.Uri, client =>
                {
                    client.SinglePort = plan.IsTcp;
                    client.LeaseTime = TimeSpan.FromSeconds(plan.LeaseSeconds);
                });
                break;
            case Role.OrleansClient:
                builder.UseOrleansClient(client => StreamLoad.Configure(client.UseDoozerClustering(plan.Uri).UseDoozer(), plan));
                break;
            default:
                builder.UseOrleans(silo =>
                {
                    GrainLoad.Configure(silo.Apply(plan), plan);
                    StreamLoad.Configure(silo, plan);
                    BillingLoad.Configure(silo, plan);
                });
                break;
        }

        JobLoad.Configure(builder, plan);
        return builder;
    }
}
