using System.Collections.Concurrent;
using System.Diagnostics;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamTraceTests
{
    [Theory]
    [InlineData("never")]
    [InlineData("before")]
    [InlineData("after")]
    public async Task Event_IsPublishedInATrace_ItsSubscribersRunInThatTrace(string orleansPropagates)
    {
        var trace = ActivityTraceId.CreateRandom();
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name.Contains("Orleans", StringComparison.Ordinal),

            // Other traces belong to concurrent tests.
            Sample = (ref options) =>
                options.Parent.TraceId == trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var application = new StreamApplication
        {
            AddToSilo = silo => _ = orleansPropagates switch
            {
                "before" => silo.AddActivityPropagation().AddDoozerStreams(Provider),
                "after" => silo.AddDoozerStreams(Provider).AddActivityPropagation(),
                _ => silo.AddDoozerStreams(Provider),
            },
        };
        await application.StartAsync();
        var handlers = new ConcurrentQueue<Activity?>();
        application.Inbox.Work = (subscriber, _) =>
        {
            handlers.Enqueue(Activity.Current);
            return subscriber == "client" ? throw new EventRejectedException("no") : Task.CompletedTask;
        };
        await application.StreamOf("key").SubscribeAsync(application.Inbox.ObserverOf("client"));

        using (var request = new Activity("request"))
        {
            request.SetParentId(trace, ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded).AddBaggage("tenant", "north");
            request.Start();
            await application.PublishAsync(["key"], [0]);
        }

        await application.UntilFilesAsync(queued: 0, failed: 1);
        var send = Assert.Single(Named($"send {Implicit}"));
        var processes = Named($"process {Implicit}");
        Assert.Equal((ActivityKind.Producer, "key"), (send.Kind, send.GetTagItem("messaging.doozer.stream.key")));
        Assert.Equal([send.SpanId, send.SpanId], Named($"deliver {Implicit}").Select(span => span.ParentSpanId));
        Assert.Equal([send.SpanId, send.SpanId], processes.Select(span => Assert.Single(span.Links).Context.SpanId));
        Assert.Equal([ActivityStatusCode.Unset, ActivityStatusCode.Error], processes.Select(span => span.Status).Order());
        Assert.Equal([(trace, "north"), (trace, "north")], handlers.Select(span => (span!.TraceId, span.GetBaggageItem("tenant"))));

        List<Activity> Named(string name) => [.. spans.Where(span => span.TraceId == trace && span.DisplayName == name)];
    }
}
