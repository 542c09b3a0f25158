namespace Orleans.Doozer;

/// <summary>Converts between clients and grain factories.</summary>
public static class DoozerGrainFactoryExtensions
{
    /// <summary>
    /// Creates a client of a store that uses this grain factory. Reuse it instead of creating one for each call.
    /// </summary>
    public static IDoozer GetDoozer(this IGrainFactory grains, string store = "default") =>
        new DoozerClient(grains, new DoozerClientOptions { Store = store });

    /// <summary>
    /// Waits until the client is connected, and returns the grain factory of its Orleans connection. With it, an application can
    /// use the cluster's directory grains and <see cref="DirectorySubscriber"/> without an Orleans client of its own.
    /// </summary>
    /// <exception cref="NotSupportedException">The client does not use the Orleans transport.</exception>
    /// <exception cref="DoozerUnavailableException">The cluster did not answer within the request timeout.</exception>
    public static async Task<IGrainFactory> GetGrainFactoryAsync(
        this IDoozer doozer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        if (doozer is not DoozerClient { Grains: { } grains })
        {
            throw new NotSupportedException(
                "Directory grains need the Orleans transport, and this client does not use it. Connect without an access token, "
                + "SinglePort or Native AOT, or use FollowAsync and WatchAsync, which work on every transport.");
        }

        await doozer.RevisionAsync(DoozerRead.Local, cancellationToken).ConfigureAwait(false);
        return grains();
    }
}
