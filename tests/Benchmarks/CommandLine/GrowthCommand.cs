using System.CommandLine;
using Orleans.Doozer.Benchmarks.Scale;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that shows whether time and memory grow faster than the data.</summary>
internal static class GrowthCommand
{
    private static readonly Option<int> Files = new("--files")
    {
        Description = "The larger number of files; the smaller one is a tenth of it",
        DefaultValueFactory = _ => 1_000_000,
    };

    private static readonly Option<string?> Doozerd = new("--doozerd") { Description = "The server; default the Release build" };
    private static readonly Option<string?> Doozer = new("--doozer") { Description = Executables.DoozerHelp };
    private static readonly Option<string?> Data = new("--data") { Description = "Where the nodes keep their data" };

    public static Command Create()
    {
        var command = new Command("growth", "Load time, snapshot time, restart time and memory at two store sizes")
        {
            Files, Doozerd, Doozer, Data,
        };
        command.SetAction((parsed, cancellationToken) =>
        {
            var files = LoadOptions.AtLeast(10, "--files", parsed.GetValue(Files));
            var data = parsed.GetValue(Data) ?? Path.GetTempPath();
            var settings = new ClusterSettings(DoozerdProgram.Find(parsed.GetValue(Doozerd)), data);
            return new GrowthRun(settings, Executables.FindDoozer(parsed.GetValue(Doozer))).MeasureAsync(files, cancellationToken);
        });
        return command;
    }
}
