using System.CommandLine;
using Orleans.Doozer.Benchmarks.Placement;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that measures how evenly many stores load their silos, and the command that runs one such silo.</summary>
internal static class PlacementCommand
{
    private static readonly Option<int> Stores = new("--stores") { Description = "Stores", DefaultValueFactory = _ => 20 };
    private static readonly Option<int> Silos = new("--silos") { Description = "Silo processes", DefaultValueFactory = _ => 5 };
    private static readonly Option<int> Rate = new("--rate") { Description = "Writes/s", DefaultValueFactory = _ => 500 };
    private static readonly Option<string?> Seconds = new("--seconds") { Description = "The measured time (default 15)" };
    private static readonly Option<int> Port = new("--port") { Description = "The membership register's port", Required = true };
    private static readonly Option<int> First = new("--first") { Description = "The --port of the first silo", Required = true };
    private static readonly Option<string> Data = new("--data") { Description = "The data directory", Required = true };

    private static readonly Option<bool> Concentrated = new("--concentrated")
    {
        Description = "Measure the baseline: three silos hold all votes, and one leads every store",
    };

    public static IEnumerable<Command> Create()
    {
        var placement = new Command("placement", "Votes, leaders and CPU time per write of each silo that hosts many stores")
        {
            Stores, Silos, Concentrated, Rate, Seconds,
        };
        placement.SetAction((parsed, cancellationToken) => new PlacementRun(
            LoadOptions.AtLeast(1, "--stores", parsed.GetValue(Stores)),
            LoadOptions.AtLeast(3, "--silos", parsed.GetValue(Silos)),
            parsed.GetValue(Concentrated),
            LoadOptions.AtLeast(1, "--rate", parsed.GetValue(Rate)),
            LoadOptions.ParseSeconds("--seconds", parsed.GetValue(Seconds)) ?? TimeSpan.FromSeconds(15))
            .MeasureAsync(cancellationToken));

        var silo = new Command("silo", "Run one silo of the placement command until standard input closes")
        {
            Stores, Concentrated, Port, First, Data,
        };
        silo.SetAction((parsed, cancellationToken) => EmbeddedSilo.RunAsync(
            parsed.GetValue(Port),
            parsed.GetValue(First),
            parsed.GetValue(Stores),
            parsed.GetValue(Concentrated),
            parsed.GetValue(Data)!,
            cancellationToken));
        return [placement, silo];
    }
}
