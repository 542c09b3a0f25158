using System.Net;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Viewer;

/// <summary>Options for the web UI and the HTTP API.</summary>
internal sealed class DoozerViewerOptions
{
    /// <summary>Gets or sets the listen address. The default is 127.0.0.1:8000.</summary>
    public IPEndPoint Address { get; set; } = new(IPAddress.Loopback, 8000);

    /// <summary>Gets or sets the store to show. The default is <c>default</c>.</summary>
    public string Store { get; set; } = "default";

    /// <summary>Gets or sets the secret for read and write access. If it is null or empty, the secrets of <see cref="Cluster"/>
    /// grant that access; without those, writing is disabled.</summary>
    public string? ReadWriteSecret { get; set; }

    /// <summary>Gets or sets the secret for read access. If it is null or empty, the secrets of <see cref="Cluster"/> grant
    /// that access. Reading needs no secret only if there are no credentials at all.</summary>
    public string? ReadOnlySecret { get; set; }

    /// <summary>Gets or sets the cluster identity whose current secrets are accepted for signing in, or null for
    /// none.</summary>
    public ClusterIdentity? Cluster { get; set; }

    /// <summary>Gets or sets whether other machines may read without signing in, unless there are credentials. The default,
    /// false, allows loopback only.</summary>
    public bool AllowRemote { get; set; }

    /// <summary>Gets the allowed Host header values besides IP addresses, <c>localhost</c> and the machine name. Other names
    /// are rejected to prevent DNS rebinding.</summary>
    public IList<string> HostNames { get; } = [];

    /// <summary>Gets or sets the identity whose certificate is used for HTTPS, or null for HTTP. Client certificates are not
    /// required.</summary>
    public ClusterIdentity? Identity { get; set; }

    /// <summary>Gets or sets the session lifetime. The default is 12 hours.</summary>
    public TimeSpan SessionTime { get; set; } = TimeSpan.FromHours(12);

    /// <summary>Gets or sets the maximum number of WebSocket connections, one per open page. The default is 100.</summary>
    public int MaxSockets { get; set; } = 100;

    /// <summary>Gets or sets how long a page may read nothing before it is disconnected. The default is 30 s.</summary>
    public TimeSpan SendTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Gets or sets the timeout of a health check. The default is 2 s.</summary>
    public TimeSpan CheckTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Gets or sets whether the <c>OTEL_*</c> variables apply. An application exports its own telemetry.</summary>
    internal bool PushesMetrics { get; set; } = true;

    /// <summary>Gets the number of stores that the metrics must cover. The default is the most that are tested.</summary>
    internal int StoreCount { get; init; } = 100;
}
