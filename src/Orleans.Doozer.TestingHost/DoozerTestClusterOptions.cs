namespace Orleans.Doozer.TestingHost;

/// <summary>Options for a <see cref="DoozerTestCluster"/>.</summary>
public sealed class DoozerTestClusterOptions
{
    /// <summary>Gets or sets whether the nodes store their data in a temporary directory, which is deleted with the cluster.
    /// The default is false: data stays in memory, so a stopped node permanently loses its identity and its vote.</summary>
    public bool OnDisk { get; set; }

    /// <summary>Gets or sets a callback that configures each node after the cluster's defaults. It receives the zero-based
    /// index.</summary>
    public Action<int, DoozerOptions>? ConfigureNode { get; set; }

    /// <summary>Gets or sets a callback that configures each silo, for example its grain storage or logging.</summary>
    public Action<ISiloBuilder>? ConfigureSilo { get; set; }

    /// <summary>Gets or sets a callback that configures the Orleans client.</summary>
    public Action<IClientBuilder>? ConfigureClient { get; set; }

    /// <summary>Gets or sets a callback that configures the clients of the cluster, its stores and their connections.</summary>
    public Action<DoozerClientOptions>? ConfigureDoozerClient { get; set; }

    /// <summary>Gets or sets a callback that receives the log of the silos and the default store, line by line.</summary>
    public Action<string>? Log { get; set; }

    /// <summary>Gets or sets the timeout for startup and for waiting on a condition. The default is 30 seconds.</summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromSeconds(30);
}
