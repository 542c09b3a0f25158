using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Tells a handler's commit which file its event comes from. The token cannot carry that, because applications store tokens, and
/// earlier releases must be able to read them.
/// </summary>
internal static class CurrentBatch
{
    private static readonly AsyncLocal<Origin?> Current = new();

    /// <summary>Sets the batch for the rest of the calling asynchronous method.</summary>
    public static void Set(DoozerStreamBatch batch)
    {
        Current.Value = new(batch.Provider!, batch.Path!, new(batch.FileRevision), batch.Revision.Value);
        HandlerRoom.Enter(batch.Path!);
    }

    /// <summary>Returns the provider and the place of the event with a token.</summary>
    public static (string Provider, QueuedEvent Event) Locate(StreamSequenceToken? token)
    {
        if (token is null || Current.Value is not { } origin || origin.SequenceNumber != token.SequenceNumber)
        {
            throw new InvalidOperationException(
                "Nothing was written, because the token is not that of an event which a Doozer stream provider is delivering. "
                + "Call WriteStateOnceAsync in the event's handler, with the token that it has received.");
        }

        return (origin.Provider, new(origin.Path, origin.Revision, token.EventIndex));
    }

    private sealed record Origin(string Provider, string Path, Revision Revision, long SequenceNumber);
}
