using System.CommandLine;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;

namespace Orleans.Doozer.SystemTests.Application;

/// <summary>
/// An application process that uses every client feature. It prints what it holds and observes, with timestamps from the
/// machine-wide clock.
/// </summary>
internal static class Instance
{
    public const string Name = "drill";
    public const string Directory = "/drill/config";
    public const string Setting = "Price";

    public static Command CreateCommand()
    {
        var uri = new Option<string>("--uri") { Required = true };
        var address = new Option<string>("--address") { Required = true };
        var lease = new Option<int>("--lease") { Required = true };
        var isTcp = new Option<bool>("--tcp");
        var command = new Command("instance") { uri, address, lease, isTcp };
        command.Hidden = true;
        command.SetAction((parsed, stop) => RunAsync(
            parsed.GetRequiredValue(uri), parsed.GetRequiredValue(address), TimeSpan.FromSeconds(parsed.GetValue(lease)),
            parsed.GetValue(isTcp), stop));
        return command;
    }

    private static async Task<int> RunAsync(string uri, string address, TimeSpan lease, bool isTcp, CancellationToken stop)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        await using var early = DoozerClient.Connect(uri, new() { SinglePort = isTcp });
        builder.Configuration.AddDoozer(early, Directory);
        builder.Services.AddDoozerClient(uri, client => (client.LeaseTime, client.SinglePort) = (lease, isTcp));
        builder.Services.AddLeaderElectedService<Leading>(Name);
        builder.Services.AnnounceDoozerEndpoint(Name, new Uri(address));
        builder.Services.AddServiceDiscovery().AddDoozerEndpoints();
        builder.Services.AddHostedService<Locking>();
        builder.Services.AddHostedService<Finding>();
        using var host = builder.Build();
        var settings = host.Services.GetRequiredService<IConfiguration>();
        using var telling = ChangeToken.OnChange(settings.GetReloadToken, () => Print("set", settings[Setting]));
        Print("set", settings[Setting]);
        await host.RunAsync(stop);
        return 0;
    }

    private static void Print(string what, object? value) => Console.WriteLine($"{what} {TimeProvider.System.GetTimestamp()} {value}");

    private sealed class Leading(Leadership leadership) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            Print("lead", leadership.Lock.Token);
            await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Print("-lead", leadership.Lock.Token);
        }
    }

    /// <summary>Acquires and releases a lock in a loop.</summary>
    private sealed class Locking(IDoozer doozer) : BackgroundService
    {
        private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(50);

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            while (!stoppingToken.IsCancellationRequested)
            {
                try
                {
                    await using var held = await doozer.AcquireLockAsync(Name, stoppingToken);
                    Print("lock", held.Token);
                    await Task.Delay(Moment, held.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

                    // This is printed before the release, so no other process can acquire the lock earlier.
                    Print("-lock", held.Token);
                }
                catch (Exception exception) when (exception is DoozerException or OperationCanceledException)
                {
                    // Failures are expected during fault injection, so the loop retries.
                }
            }
        }
    }

    /// <summary>Resolves the application's endpoints, as every call to <c>http://drill</c> does.</summary>
    private sealed class Finding(ServiceEndpointResolver resolver) : BackgroundService
    {
        private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
        private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            for (var last = ""; !stoppingToken.IsCancellationRequested; await Task.Delay(Pause, stoppingToken))
            {
                using var late = new CancellationTokenSource(MaxWait);
                string found;
                try
                {
                    var source = await resolver.GetEndpointsAsync($"http://{Name}", late.Token);
                    found = string.Join(' ', source.Endpoints.Select(endpoint => $"http://{endpoint}").Order(StringComparer.Ordinal));
                }
                catch (Exception exception) when (exception is DoozerException or OperationCanceledException)
                {
                    found = $"nothing: {exception.Message}";
                }

                if (found != last)
                {
                    Print("find", last = found);
                }
            }
        }
    }
}
