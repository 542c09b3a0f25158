using System.Diagnostics;
using System.Globalization;

#pragma warning disable CA2007 // Grains and readers must continue on their schedulers.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Emits the spans of a batch, following OpenTelemetry's semantic conventions for messaging. The publisher's span travels in the
/// batch's request context, under the names that Orleans uses too.
/// </summary>
internal static class StreamTracing
{
    private static readonly ActivitySource Source = new(Telemetry.Name);

    public static bool IsEnabled => Source.HasListeners();

    /// <summary>Starts the span of a publication that has its own write.</summary>
    public static Activity? StartSend(string provider, StreamId stream, int events) =>
        Start("send", "send", ActivityKind.Producer, provider, stream)?.SetEventCount(events);

    /// <summary>Starts the span of a batch that the write of a grain's state will carry.</summary>
    public static Activity? StartCreate(string provider, StreamId stream, int events) =>
        Start("create", "create", ActivityKind.Producer, provider, stream)?.SetEventCount(events);

    /// <summary>Records a batch's ID, which is the revision of its publication.</summary>
    public static void SetBatchId(this Activity span, Revision revision) =>
        span.SetTag("messaging.message.id", revision.Value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns a copy of a request context that also has the current span, if streams are traced.</summary>
    public static Dictionary<string, object>? AddCurrentSpan(Dictionary<string, object>? context)
    {
        if (!Source.HasListeners() || Activity.Current is not { } span)
        {
            return context;
        }

        Dictionary<string, object> copy = context is null ? [] : new(context);
        DistributedContextPropagator.Current.Inject(span, null, (_, name, value) => copy[name] = value);
        return copy;
    }

    /// <summary>Runs a reader's call. Its span keeps Orleans' spans of that call in the publisher's trace.</summary>
    /// <remarks>The conventions have no type of operation for a push to a consumer; <c>receive</c> means a pull.</remarks>
    public static Task DeliverAsync(DoozerStreamBatch batch, GrainId subscriber, Func<Task> call) =>
        Source.HasListeners() ? ConsumeAsync("deliver", type: null, ActivityKind.Client, batch, subscriber, call) : call();

    /// <summary>Runs a subscriber's handler, whose spans follow the publisher's even if Orleans propagates no traces.</summary>
    public static Task ProcessAsync(DoozerStreamBatch batch, GrainId subscriber, Func<Task> handle) =>
        Source.HasListeners() ? ConsumeAsync("process", "process", ActivityKind.Consumer, batch, subscriber, handle) : handle();

    private static async Task ConsumeAsync(
        string name, string? type, ActivityKind kind, DoozerStreamBatch batch, GrainId subscriber, Func<Task> work)
    {
        // Orleans' incoming filter may have run already. Otherwise, the caller's span is still in the request context.
        var propagator = DistributedContextPropagator.Current;
        var parent = Activity.Current is null ? Extract(RequestContext.Get) : default;
        var context = batch.ReadContext();
        var publication = Extract(key => context?.GetValueOrDefault(key));
        using var span = Start(name, type, kind, batch.Provider, batch.StreamId, parent, publication);
        if (span is not null)
        {
            span.SetBatchId(batch.Revision);
            span.SetTag("messaging.consumer.group.name", subscriber.Type.ToString());
            foreach (var (key, value) in propagator.ExtractBaggage((Func<string, object?>)RequestContext.Get, ReadField) ?? [])
            {
                span.SetBaggage(key, value);
            }

            propagator.Inject(span, null, static (_, key, value) => RequestContext.Set(key, value));
        }

        // Counting parses the batch.
        if (span is { IsAllDataRequested: true })
        {
            span.SetEventCount(batch.CountEvents());
        }

        try
        {
            await work();
        }
        catch (Exception exception)
        {
            span?.SetFailed(exception);
            throw;
        }
    }

    private static Activity? Start(
        string name,
        string? type,
        ActivityKind kind,
        string? provider,
        StreamId stream,
        ActivityContext parent = default,
        ActivityContext link = default)
    {
        if (!Source.HasListeners())
        {
            return null;
        }

        // A span's name must have few values, so it omits the key.
        var destination = stream.GetNamespace() ?? provider;
        var tags = new TagList
        {
            { "messaging.system", "doozer" },
            { "messaging.operation.name", name },
            { "messaging.destination.name", destination },
            { "messaging.doozer.provider", provider },
            { "messaging.doozer.stream.key", stream.GetKeyAsString() },
        };
        if (type is not null)
        {
            tags.Add("messaging.operation.type", type);
        }

        ActivityLink[] links = link == default ? [] : [new(link)];
        return Source.StartActivity($"{name} {destination}", kind, parent, tags, links);
    }

    // The conventions omit the count for a single message.
    private static Activity SetEventCount(this Activity span, int events) =>
        events > 1 ? span.SetTag("messaging.batch.message_count", events) : span;

    private static ActivityContext Extract(Func<string, object?> context)
    {
        DistributedContextPropagator.Current.ExtractTraceIdAndState(context, ReadField, out var id, out var state);
        return ActivityContext.TryParse(id, state, isRemote: true, out var span) ? span : default;
    }

    private static void ReadField(object? context, string name, out string? value, out IEnumerable<string>? values)
    {
        value = ((Func<string, object?>)context!)(name) as string;
        values = null;
    }
}
