using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Orleans.Doozer.Benchmarks.Streams;

internal interface ISubscriberGrain : IGrainWithStringKey;

/// <summary>An event with the time before its publication. All silos share one process, and so one clock.</summary>
[GenerateSerializer]
internal sealed record TimedEvent([property: Id(0)] long Sent, [property: Id(1)] byte[] Body);

/// <summary>The latency of each delivery, in milliseconds.</summary>
internal sealed class Deliveries : ConcurrentQueue<double>;

[ImplicitStreamSubscription(Namespace)]
internal sealed class SubscriberGrain : Grain, ISubscriberGrain
{
    public const string Provider = "events";
    public const string Namespace = "benchmark";

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var deliveries = ServiceProvider.GetRequiredService<Deliveries>();
        var stream = this.GetStreamProvider(Provider).GetStream<TimedEvent>(Namespace, this.GetPrimaryKeyString());
        return stream.SubscribeAsync((item, _) =>
        {
            deliveries.Enqueue(Stopwatch.GetElapsedTime(item.Sent).TotalMilliseconds);
            return Task.CompletedTask;
        });
    }
}
