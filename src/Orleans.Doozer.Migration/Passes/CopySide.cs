using Orleans.Configuration;

namespace Orleans.Doozer;

/// <summary>The providers on one side of a <see cref="ProviderCopy"/>. Swap the sides to move back.</summary>
public sealed class CopySide
{
    /// <summary>Describes providers that run outside the silos, such as Redis, SQL, Azure or a separate Doozer cluster.</summary>
    /// <param name="clusterId">The <c>ClusterId</c> of the application's silos on this side.</param>
    /// <param name="configure">Adds the providers of membership, grain storage and reminders, as the silos do.</param>
    public CopySide(string clusterId, Action<ISiloBuilder> configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(clusterId);
        ArgumentNullException.ThrowIfNull(configure);
        ClusterId = clusterId;
        Configure = configure;
    }

    /// <summary>Gets the list of keys for each grain storage, by the storage's name. Only Doozer's storages need none. Storages
    /// that share a database or a table share one instance.</summary>
    public IDictionary<string, StateKeys> Keys { get; } = new Dictionary<string, StateKeys>(StringComparer.Ordinal);

    internal string ClusterId { get; }

    internal Action<ISiloBuilder> Configure { get; }

    internal bool IsEmbedded { get; private init; }

    /// <summary>Gets the cluster ID that embedded silos require of their data, if the caller has named it.</summary>
    internal string? EmbeddedClusterId { get; private set; }

    /// <summary>Describes the store of silos that call <c>UseEmbeddedDoozer</c>, with its default grain storage,
    /// <c>PubSubStore</c> and reminders. While the silos are stopped, <c>doozerd --settings</c> must serve it.</summary>
    /// <param name="cluster">The storage silos: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    /// <param name="configure">Adds further storages with <c>AddDoozerGrainStorage(name)</c>, and sets the storages' options. The
    /// silos' settings are not read, so it must repeat their compression and encryption, and the <c>Store</c> of each storage and
    /// of the reminders.</param>
    public static CopySide Embedded(string cluster, Action<ISiloBuilder>? configure = null)
    {
        ClusterAddress.Require(cluster);
        return new(ClusterOptions.DefaultClusterId, AddProviders) { IsEmbedded = true };

        void AddProviders(ISiloBuilder silo)
        {
            // Orleans' services need a membership table to exist, but the copy reads the cluster's register instead.
            silo.UseDoozer(cluster).AddDoozerGrainStorageAsDefault();
            configure?.Invoke(silo);
        }
    }

    /// <summary>Describes the store of embedded silos, and checks that <c>doozerd</c> serves it with their cluster ID.</summary>
    /// <param name="cluster">The storage silos.</param>
    /// <param name="clusterId">The silos' setting <c>Orleans:ClusterId</c>, or <c>local</c> if they have none.</param>
    /// <param name="configure">Adds further storages, and sets the storages' options.</param>
    public static CopySide Embedded(string cluster, string clusterId, Action<ISiloBuilder>? configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(clusterId);
        var side = Embedded(cluster, configure);
        side.EmbeddedClusterId = clusterId;
        return side;
    }
}
