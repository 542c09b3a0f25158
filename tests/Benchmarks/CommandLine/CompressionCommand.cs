using System.CommandLine;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Storage;
using Shop;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that measures the levels of gzip on grain state of several sizes.</summary>
internal static class CompressionCommand
{
    private const string Prefix = "doozer:gzip:";
    private const int Carts = 2000;
    private static readonly int[] LineCounts = [0, 1, 2, 20];
    private static readonly int[] Levels = [1, 2, 3, 4, 6, 9];

    public static Command Create()
    {
        var command = new Command("compression", "The size of a compressed shopping cart, and the time that each level takes");
        command.SetAction(_ =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.UseOrleans(silo => silo.UseLocalhostClustering());
            using var host = builder.Build();
            var serializer = host.Services.GetRequiredService<IGrainStorageSerializer>();
            Console.Write(MarkdownTable.Format(
                ["Lines", "Plain (bytes)", "Level", "Compressed (bytes)", "p50 (µs)"],
                [.. LineCounts.SelectMany(lines => Measure(serializer, lines))]));
        });
        return command;
    }

    private static IEnumerable<string[]> Measure(IGrainStorageSerializer serializer, int lines)
    {
        var states = Enumerable.Range(0, Carts)
            .Select(_ => serializer.Serialize(new Cart { Lines = Cart.CreateLines(lines, Random.Shared) }).ToArray()).ToList();
        foreach (var level in Levels)
        {
            List<double> times = [];
            List<double> sizes = [];
            foreach (var state in states)
            {
                var started = Stopwatch.GetTimestamp();
                sizes.Add(Prefix.Length + GzipSerializer.Compress(state, level).Length);
                times.Add(Stopwatch.GetElapsedTime(started).TotalMicroseconds);
            }

            yield return
            [
                $"{lines}", MarkdownTable.Number(states.Average(state => state.Length)), $"{level}",
                MarkdownTable.Number(sizes.Average()), MarkdownTable.Number(Samples.MedianOf(times)),
            ];
        }
    }
}
