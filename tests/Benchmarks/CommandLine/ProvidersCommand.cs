using System.CommandLine;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Doozer.Benchmarks.Servers;
using Orleans.Doozer.Benchmarks.Sessions;
using StackExchange.Redis;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>
/// Compares Orleans reminders and grain storage on three doozerd nodes and on one Redis that also syncs every write.
/// </summary>
internal static class ProvidersCommand
{
    private static readonly Option<int> Reminders = new("--reminders") { Description = "How many reminders", DefaultValueFactory = _ => 100_000 };
    private static readonly Option<string?> Seconds = new("--seconds") { Description = "How long each load is measured (default 5)" };
    private static readonly Option<string?> Doozerd = new("--doozerd") { Description = "The doozerd to start; default this checkout's Release build" };

    public static Command Create()
    {
        var command = new Command("providers", "Reminders and state of an Orleans application, beside Redis when redis-server is on the PATH") { Reminders, Seconds, Doozerd };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var reminders = LoadOptions.AtLeast(1, "--reminders", parsed.GetValue(Reminders));
        var duration = LoadOptions.ParseSeconds("--seconds", parsed.GetValue(Seconds)) ?? TimeSpan.FromSeconds(5);
        var settings = new ClusterSettings(DoozerdProgram.Find(parsed.GetValue(Doozerd)), Path.GetTempPath());
        await using (var cluster = await DoozerdCluster.StartAsync(settings, cancellationToken))
        {
            var uri = Endpoint.ToUri(cluster.Endpoints);
            await new ProviderRun(
                "doozer",
                silo => silo.UseDoozerReminderService(uri).AddDoozerGrainStorage(ProviderRun.Storage, uri),
                [.. cluster.Processes.Select(process => process.Id)],
                duration).MeasureAsync(reminders, cancellationToken);
        }

        var directory = Directory.CreateTempSubdirectory("redis-");
        try
        {
            var address = $"127.0.0.1:{TestPorts.Take(1)[0]}";
            using var server = new ServerProcess(
                "redis",
                [
                    "redis-server", "--port", address.Split(':')[1], "--bind", "127.0.0.1",
                    "--appendonly", "yes", "--appendfsync", "always", "--save", "",
                ],
                directory.FullName);
            var redis = ConfigurationOptions.Parse(address);
            redis.AbortOnConnectFail = false;
            await new ProviderRun(
                "redis",
                silo => silo.UseRedisReminderService(options => options.ConfigurationOptions = redis)
                    .AddRedisGrainStorage(ProviderRun.Storage, options => options.ConfigurationOptions = redis),
                [server.Id],
                duration).MeasureAsync(reminders, cancellationToken);
        }
        finally
        {
            directory.Delete(recursive: true);
        }

        return 0;
    }
}
