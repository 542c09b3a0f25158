namespace Orleans.Doozer.Streaming;

/// <summary>A serialized batch that is not published yet.</summary>
/// <param name="Provider">Its provider.</param>
/// <param name="Queue">The directory to which it is appended.</param>
/// <param name="Plain">Its file, before any encryption.</param>
/// <param name="Cause">The path of the batch whose handler publishes it, or null.</param>
internal readonly record struct OutgoingBatch(StreamAdapter Provider, string Queue, byte[] Plain, string? Cause);
