using System.CommandLine;
using Orleans.Doozer.Benchmarks.Application;
using Orleans.Doozer.Benchmarks.Compare;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that measures what a .NET application does, and the command that runs one of its silos.</summary>
internal static class ApplicationCommand
{
    private static readonly Option<int> Rounds = new("--rounds") { Description = "Rounds", DefaultValueFactory = _ => 3 };
    private static readonly Option<string?> Doozerd = new("--doozerd") { Description = "The doozerd; default the Release build" };
    private static readonly Option<int> Port = new("--port") { Description = "The membership register's port", Required = true };
    private static readonly Option<string?> Data = new("--data") { Description = "The data directory of a storage silo" };

    private static readonly Option<int[]> Storage = new("--storage")
    {
        Description = "The --port of each storage silo",
        AllowMultipleArgumentsPerToken = true,
        Required = true,
    };

    private static readonly Option<string[]> Systems = new Option<string[]>("--systems")
    {
        Description = "The columns: a client of doozerd on either transport, etcd, or grains on either kind of silo",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => ApplicationRound.Systems,
    }.AcceptOnlyFromAmong(ApplicationRound.Systems);

    public static IEnumerable<Command> Create()
    {
        var application = new Command("application", "Settings, watches, a counter and locks from .NET, beside etcd")
        {
            Systems, Rounds, Doozerd,
        };
        application.SetAction(RunAsync);

        var silo = new Command("application-silo", "Run one silo of the application command") { Port, Storage, Data };
        silo.SetAction((parsed, cancellationToken) =>
            ApplicationSilo.RunAsync(parsed.GetValue(Port), parsed.GetValue(Storage)!, parsed.GetValue(Data), cancellationToken));
        return [application, silo];
    }

    private static async Task RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var samples = new Samples();
        var rounds = LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds));
        for (var round = 0; round < rounds; round++)
        {
            foreach (var system in parsed.GetValue(Systems)!)
            {
                await new ApplicationRound(parsed.GetValue(Doozerd), samples, cancellationToken).MeasureAsync(system);
            }
        }

        Console.Write(ComparisonReport.Format(samples));
    }
}
