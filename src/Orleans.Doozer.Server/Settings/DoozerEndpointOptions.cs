using Orleans.Doozer.Security;

namespace Orleans.Hosting;

/// <summary>Options for the client port and the web UI of an embedded silo. Both are closed unless they get an address.</summary>
public sealed class DoozerEndpointOptions
{
    /// <summary>Gets or sets the IP address and port for the <c>doozer</c> CLI and other programs, such as
    /// <c>10.0.0.2:8046</c>. An address other than loopback requires a secret, certificates or <see cref="Insecure"/>.</summary>
    public string? Listen { get; set; }

    /// <summary>Gets or sets the <c>host</c> or <c>host:port</c> at which others reach the client port. The default is
    /// <see cref="Listen"/>, with the silo's advertised IP address instead of a wildcard. It replaces
    /// <see cref="DoozerOptions.Address"/>, and must be unique.</summary>
    public string? Advertise { get; set; }

    /// <summary>Gets or sets the IP address and port of the web UI and the HTTP API, such as <c>127.0.0.1:8000</c>.</summary>
    public string? Web { get; set; }

    /// <summary>Gets or sets whether other machines may read the web UI of a silo that has no credentials. The default is
    /// false.</summary>
    public bool WebRemote { get; set; }

    /// <summary>Gets the host names under which browsers may open the web UI, besides IP addresses, <c>localhost</c> and the
    /// machine's name.</summary>
    public IList<string> WebHosts { get; } = [];

    /// <summary>Gets or sets the secret or certificates of both ports. The default is the secret of <c>UseDoozerClustering</c>
    /// or, without one, the variables that <c>doozerd</c> reads, such as <c>DOOZER_SECRET</c>.</summary>
    public IdentitySettings? Identity { get; set; }

    /// <summary>Gets or sets the password for full access. The default is the variable <c>DOOZER_RWSECRET</c>.</summary>
    public string? ReadWriteSecret { get; set; } = Environment.GetEnvironmentVariable("DOOZER_RWSECRET");

    /// <summary>Gets or sets the password for read access. The default is the variable <c>DOOZER_ROSECRET</c>.</summary>
    public string? ReadOnlySecret { get; set; } = Environment.GetEnvironmentVariable("DOOZER_ROSECRET");

    /// <summary>Gets or sets whether the silo starts although other machines can use its client port without authentication,
    /// or although only some of its ports have credentials. The default is false.</summary>
    public bool Insecure { get; set; }

    /// <summary>Gets or sets the section from which <c>UseEmbeddedDoozer</c> has derived these options, for messages.</summary>
    internal string? Section { get; set; }
}
