using System.Collections.Concurrent;
using System.Diagnostics;
using Orleans.Doozer.Integration.Tests;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamTraceTests : IDisposable
{
    private readonly ActivityTraceId _trace = ActivityTraceId.CreateRandom();
    private readonly ConcurrentQueue<Activity> _spans = [];
    private readonly ActivityListener _listener;

    public StreamTraceTests()
    {
        _listener = new()
        {
            ShouldListenTo = source => source.Name.Contains("Orleans", StringComparison.Ordinal),

            // Other traces belong to background work.
            Sample = (ref options) =>
                options.Parent.TraceId == _trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = _spans.Enqueue,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public void Dispose() => _listener.Dispose();

    [Theory]
    [InlineData("never")]
    [InlineData("before")]
    [InlineData("after")]
    public async Task Event_IsPublishedInATrace_ItsSubscribersRunInThatTrace(string orleansPropagates)
    {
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

        using (StartRequest())
        {
            await application.PublishAsync(["key"], [0]);
        }

        await application.UntilFilesAsync(queued: 0, failed: 1);
        var send = Assert.Single(Named($"send {Implicit}"));
        var processes = Named($"process {Implicit}");
        Assert.Equal((ActivityKind.Producer, "key"), (send.Kind, send.GetTagItem("messaging.doozer.stream.key")));
        Assert.Equal([send.SpanId, send.SpanId], Named($"deliver {Implicit}").Select(span => span.ParentSpanId));
        Assert.Equal([send.SpanId, send.SpanId], processes.Select(span => Assert.Single(span.Links).Context.SpanId));
        Assert.Equal([ActivityStatusCode.Unset, ActivityStatusCode.Error], processes.Select(span => span.Status).Order());
        Assert.Equal([_trace, _trace], handlers.Select(span => span!.TraceId));
        Assert.All(handlers, span => Assert.Equal("north", span!.GetBaggageItem("tenant")));
    }

    [Fact]
    public async Task Event_IsCommittedInATrace_ItsSubscriberLinksToItsCreation()
    {
        await using var application = await CommitApplication.StartAsync();

        await application.RunAsync<NamedStateGrain>("key", async grain =>
        {
            using var request = StartRequest();
            await grain.StepAsync(Provider);
        });

        await application.Streams.UntilFilesAsync(queued: 0);
        var link = Assert.Single(Assert.Single(Named($"process {Implicit}")).Links);
        Assert.Equal(Assert.Single(Named($"create {Implicit}")).SpanId, link.Context.SpanId);
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(3, 3)]
    public async Task Batch_IsPublishedInATrace_ItsSpansHaveItsIdAndItsSize(int events, int? count)
    {
        await using var application = new StreamApplication();
        await application.StartAsync();

        using (StartRequest())
        {
            await application.StreamOf("key").OnNextBatchAsync(Enumerable.Repeat(new Numbered(0), events));
        }

        await application.UntilFilesAsync(queued: 0);
        string[] names = ["send", "deliver", "process"];
        var spans = names.Select(name => Assert.Single(Named($"{name} {Implicit}"))).ToList();
        Assert.Equal(["send", null, "process"], spans.Select(span => span.GetTagItem("messaging.operation.type")));
        Assert.All(spans, span => Assert.Equal(count, span.GetTagItem("messaging.batch.message_count")));
        Assert.NotNull(Assert.Single(spans.Select(span => span.GetTagItem("messaging.message.id")).Distinct()));
    }

    private Activity StartRequest() => new Activity("request")
        .SetParentId(_trace, ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded).AddBaggage("tenant", "north").Start();

    private List<Activity> Named(string name) => [.. _spans.Where(span => span.TraceId == _trace && span.DisplayName == name)];
}
