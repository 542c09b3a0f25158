using Orleans.Doozer;
using Orleans.Doozer.Streaming;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Orleans.Hosting;

/// <summary>Adds an Orleans stream provider that keeps its events in a Doozer store until they are delivered.</summary>
public static class DoozerStreamingExtensions
{
    /// <summary>Adds durable streams to a silo, through the application's own <see cref="IDoozer"/>, such as that of an embedded
    /// store. Only the silos that add the provider read its queues.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="name">The name for <c>GetStreamProvider</c>.</param>
    /// <param name="configure">Configures the provider.</param>
    public static ISiloBuilder AddDoozerStreams(
        this ISiloBuilder builder, string name, Action<DoozerStreamOptions>? configure = null) =>
        StreamRegistration.AddTo(builder, name, cluster: null, configure);

    /// <summary>Adds durable streams in a separate Doozer cluster to a silo.
    /// Only the silos that add the provider read its queues.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="name">The name for <c>GetStreamProvider</c>.</param>
    /// <param name="cluster">One or more nodes of the Doozer cluster: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    /// <param name="configure">Configures the provider.</param>
    public static ISiloBuilder AddDoozerStreams(
        this ISiloBuilder builder, string name, string cluster, Action<DoozerStreamOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(cluster);
        return StreamRegistration.AddTo(builder, name, cluster, configure);
    }

    /// <summary>Adds durable streams to an Orleans client, through the application's own <see cref="IDoozer"/>, such as that of
    /// an embedded store. Requires <c>UseDoozer</c>, and the <c>ServiceId</c> of the silos.</summary>
    /// <param name="builder">The client.</param>
    /// <param name="name">The name for <c>GetStreamProvider</c>.</param>
    /// <param name="configure">Configures the provider.</param>
    public static IClientBuilder AddDoozerStreams(
        this IClientBuilder builder, string name, Action<DoozerStreamOptions>? configure = null) =>
        StreamRegistration.AddTo(builder, name, cluster: null, configure);

    /// <summary>Adds durable streams in a separate Doozer cluster to an Orleans client.
    /// The client must have the <c>ServiceId</c> of the silos.</summary>
    /// <param name="builder">The client.</param>
    /// <param name="name">The name for <c>GetStreamProvider</c>.</param>
    /// <param name="cluster">One or more nodes of the Doozer cluster: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    /// <param name="configure">Configures the provider.</param>
    public static IClientBuilder AddDoozerStreams(
        this IClientBuilder builder, string name, string cluster, Action<DoozerStreamOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(cluster);
        return StreamRegistration.AddTo(builder, name, cluster, configure);
    }
}
