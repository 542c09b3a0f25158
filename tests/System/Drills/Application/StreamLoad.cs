using System.Diagnostics;
using Orleans.Streams;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Publishes numbered events to three streams, whose subscribers are an implicit grain, an explicit grain and an Orleans client.
/// A silo has no stream of the last kind. Files in the working directory switch the load, because no fault affects those.
/// </summary>
internal sealed class StreamLoad(NodePlan plan, IClusterClient orleans)
{
    public const string Provider = "events";
    public const string Implicit = "drill-implicit";
    public const string Explicit = "drill-explicit";
    public const string Client = "drill-client";

    /// <summary>While this file exists, no grain completes an event.</summary>
    public const string HoldFile = "streams.hold";

    /// <summary>While this file exists, the events are large.</summary>
    public const string FloodFile = "streams.flood";

    private const int LargeBytes = 200_000;

    // Each process has its own streams, because its numbers start at 0.
    private readonly string _key = $"{plan.Name}-{Environment.ProcessId}";

    public static void Configure(ISiloBuilder silo, NodePlan plan)
    {
        if (plan.Loads.HasFlag(Loads.Streams))
        {
            _ = plan.StreamCluster is { } uri ? silo.AddDoozerStreams(Provider, uri) : silo.AddDoozerStreams(Provider);
        }
    }

    public static void Configure(IClientBuilder client, NodePlan plan)
    {
        if (plan.Loads.HasFlag(Loads.Streams))
        {
            _ = plan.StreamCluster is { } uri ? client.AddDoozerStreams(Provider, uri) : client.AddDoozerStreams(Provider);
        }
    }

    public static async Task ReceiveAsync(StreamId stream, DrillItem item)
    {
        // A stopping silo would wait for the timeout of a delivery to a client that was killed meanwhile.
        while (File.Exists(HoldFile) && stream.GetNamespace() != Client)
        {
            await Task.Delay(CallLoad.Pause);
        }

        DrillEvent.Print(new(DrillEventKind.Delivered, $"{stream}") { Numbers = [item.Number] });
    }

    public Task RunAsync(CancellationToken stop)
    {
        List<Task> loads =
        [
            PublishAsync(Implicit, () => Task.CompletedTask, stop),
            PublishAsync(Explicit, orleans.GetGrain<IDrillSubscriberGrain>(_key).SubscribeAsync, stop),
        ];
        if (plan.Role == Role.OrleansClient)
        {
            var stream = StreamOf(Client);
            loads.Add(PublishAsync(Client, () => stream.SubscribeAsync((item, _) => ReceiveAsync(stream.StreamId, item)), stop));
        }

        return Task.WhenAll(loads);
    }

    private IAsyncStream<DrillItem> StreamOf(string space) =>
        orleans.GetStreamProvider(Provider).GetStream<DrillItem>(space, _key);

    private Task PublishAsync(string space, Func<Task> subscribeAsync, CancellationToken stop)
    {
        var stream = StreamOf(space);
        var isSubscribed = false;
        return CallLoad.RepeatAsync(StepAsync, DrillEventKind.CallFailed, stop);

        async Task StepAsync(int number)
        {
            if (!isSubscribed)
            {
                await subscribeAsync();
                isSubscribed = true;
            }

            var began = Stopwatch.GetTimestamp();
            await stream.OnNextAsync(new(number, new byte[File.Exists(FloodFile) ? LargeBytes : 0]));
            DrillEvent.Print(new(DrillEventKind.Published, $"{stream.StreamId}", Began: began) { Numbers = [number] });
        }
    }
}
