using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Benchmarks.Compare;

namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>Measures one row on an empty node. This process is the client.</summary>
internal sealed class RowRun(Row row, LoadProcess node, int seed, string scratch) : IAsyncDisposable
{
    // An idle node and client allocate less than this between two samples.
    private const long QuietBytes = 30_000;
    private const int MaxSettleSamples = 200;
    private static readonly TimeSpan SettleInterval = TimeSpan.FromMilliseconds(10);

    private readonly RequestCounter _calls = new("db.client.operation.duration");
    private DoozerClient? _client;

    public Interfaces Interface => row.Interfaces;

    /// <summary>Gets the URI of the node.</summary>
    public string Cluster { get; private set; } = "";

    /// <summary>Gets the client of the row's interface. For the CLI and HTTP, it serves only the setup.</summary>
    public IDoozer Doozer => Silo?.Services.GetRequiredService<IDoozer>() ?? _client!;

    public FeatureSilo? Silo { get; private set; }

    public CommandRunner Commands { get; private set; } = null!;

    public ApiClient Api { get; private set; } = null!;

    public void Configure(DoozerClientOptions options) => options.SinglePort = Interface != Interfaces.Orleans;

    public async Task<Measurement> MeasureAsync()
    {
        await ConnectAsync(int.Parse(await node.AskAsync(FeatureNode.Replace, default), CultureInfo.InvariantCulture));

        // The first trial compiles the code. Because each size is ten times the previous one, so are the files and the history
        // that earlier trials have left on the node.
        await MeasureAsync(row.Size / 10);
        return new(await MeasureAsync(row.Size), await MeasureAsync(row.Size * 10));
    }

    public async ValueTask DisposeAsync()
    {
        await (Silo?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_client?.DisposeAsync() ?? ValueTask.CompletedTask);
        Api?.Dispose();
        _calls.Dispose();
    }

    private async Task ConnectAsync(int port)
    {
        Cluster = $"doozer:?ca=127.0.0.1:{port}";
        Commands = new(Cluster, scratch);
        Api = new(port + FeatureNode.WebPortOffset);
        if (Interface == Interfaces.Grains)
        {
            Silo = await FeatureSilo.StartAsync(Cluster, "first");
        }
        else
        {
            var options = new DoozerClientOptions();
            Configure(options);
            _client = DoozerClient.Connect(Cluster, options);
        }

        await Doozer.NopAsync();
    }

    private async Task<Cost> MeasureAsync(int size)
    {
        await using var trial = new Trial(this, size, seed);
        var operation = await row.PrepareAsync(trial).WaitAsync(TestTimes.Hang);
        var before = await SettleAsync();
        await (Silo?.RunInGrainAsync(operation) ?? operation()).WaitAsync(TestTimes.Hang);
        return await SampleAsync() - before;
    }

    /// <summary>Waits for the background work of the setup, such as a snapshot, and returns the last sample.</summary>
    private async Task<Cost> SettleAsync()
    {
        var last = await SampleAsync();
        for (var samples = 0; samples < MaxSettleSamples; samples++)
        {
            var previous = last;
            await Task.Delay(SettleInterval);
            last = await SampleAsync();
            if ((last - previous).Total().Bytes < QuietBytes)
            {
                break;
            }
        }

        return last;
    }

    private async Task<Cost> SampleAsync()
    {
        var usage = JsonSerializer.Deserialize<Usage>(await node.AskAsync(FeatureNode.Measure, default));
        return Interface switch
        {
            Interfaces.Cli => new(Usage.OfThisProcess(requests: 0), usage + Commands.OfflineUsage),
            Interfaces.Http => new(Usage.OfThisProcess(Api.Requests), usage with { Requests = 0 }),
            _ => new(Usage.OfThisProcess(_calls.Count), usage with { Requests = 0 }),
        };
    }
}
