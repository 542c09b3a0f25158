using System.CommandLine;
using Orleans.Doozer.Benchmarks.Scale;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that shows what one access token's flood costs another.</summary>
internal static class QuotaCommand
{
    private static readonly Option<string?> Doozerd = new("--doozerd") { Description = "The server; default the Release build" };
    private static readonly Option<int> Rounds = new("--rounds") { Description = "The rounds", DefaultValueFactory = _ => 5 };

    public static Command Create()
    {
        var command = new Command("quota", "One token's write latency while another floods, with and without a rate limit")
        {
            Doozerd, Rounds,
        };
        command.SetAction((parsed, cancellationToken) => QuotaRun.MeasureAsync(
            new(DoozerdProgram.Find(parsed.GetValue(Doozerd)), Path.GetTempPath()),
            LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds)),
            cancellationToken));
        return command;
    }
}
