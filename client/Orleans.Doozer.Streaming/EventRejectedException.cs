namespace Orleans.Doozer.Streaming;

/// <summary>
/// A subscriber throws this for an event that no repetition can help. The event's whole batch moves to the failed events at once,
/// with this message as its reason, and the stream continues.
/// </summary>
[GenerateSerializer, Alias("doozer.EventRejected")]
public sealed class EventRejectedException : Exception
{
    /// <summary>Creates the exception with the reason that operators see.</summary>
    public EventRejectedException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with the reason that operators see, and its cause.</summary>
    public EventRejectedException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }
}
