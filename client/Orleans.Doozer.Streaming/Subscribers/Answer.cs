namespace Orleans.Doozer.Streaming;

/// <content>What a subscriber's <c>OnErrorAsync</c> gets from a failed call.</content>
internal sealed partial record Answer
{
    /// <summary>Gets the publisher's request context. The batch's file may have moved when the subscriber is notified.</summary>
    public Dictionary<string, object>? Context { get; init; }
}
