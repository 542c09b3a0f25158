using Orleans.Streams;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Orleans.Doozer;

/// <summary>Lists the streams that are erased together with a grain.</summary>
public static class GrainErasureStreamExtensions
{
    /// <summary>
    /// Lists a stream whose events all belong to the erased grain, although other grains subscribe to it. Its events and all of
    /// its subscriptions then count as the grain's own. A stream to which only the grain subscribes need not be listed.
    /// </summary>
    /// <param name="options">The options of the erasure.</param>
    /// <param name="stream">A stream of a Doozer provider.</param>
    /// <returns>The same options.</returns>
    public static GrainErasureOptions AddStream(this GrainErasureOptions options, IAsyncStream stream)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(stream);
        options.Streams.Add(new QualifiedStreamId(stream.ProviderName, stream.StreamId));
        return options;
    }
}
