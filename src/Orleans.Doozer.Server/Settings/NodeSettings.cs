using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Server;

/// <summary>
/// The validated settings of a node's endpoints, which doozerd and an embedded silo read from different sources.
/// </summary>
/// <param name="Name">The address by which operators and other nodes know this node.</param>
/// <param name="Listen">The address of the client port, or null if there is none.</param>
internal record NodeSettings(ServerAddress Name, IPEndPoint? Listen)
{
    /// <summary>Gets the node's certificate and its rules for accepting clients, or null without TLS.</summary>
    public ClusterIdentity? Identity { get; init; }

    /// <summary>Gets the identity that protects Orleans' ports, or null. In an embedded silo, it can be another one.</summary>
    public ClusterIdentity? OrleansIdentity { get; init; }

    /// <summary>Gets how an embedded silo protects its other ports. In doozerd, all ports have one identity.</summary>
    public PortProtection? Protection { get; init; }

    /// <summary>Gets the settings that protect all ports of the node.</summary>
    public string SecurityRemedy => Protection?.Remedy ?? "set DOOZER_SECRET on all nodes and clients";

    /// <summary>Gets the web UI's settings, or null if it is disabled.</summary>
    public WebSettings? Web { get; init; }

    public string? ReadWriteSecret { get; init; }

    public string? ReadOnlySecret { get; init; }

    public bool HasReadWriteSecret => !string.IsNullOrEmpty(ReadWriteSecret);

    public bool HasReadOnlySecret => !string.IsNullOrEmpty(ReadOnlySecret);

    /// <summary>Gets whether the operator has allowed ports without authentication.</summary>
    public bool AcceptsInsecure { get; init; }

    public string ClusterName { get; init; } = "local";

    /// <inheritdoc cref="DoozerOptions.DisplayName"/>
    public string? DisplayName { get; init; }

    /// <summary>Gets the data directory, or null for an in-memory node.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>Gets the names of the stores. The first serves clients that select none, and holds the access tokens.</summary>
    public IReadOnlyList<string> Stores { get; init; } = ["default"];

    /// <summary>Gets whether other machines can use the client port without authentication.</summary>
    public bool IsInsecure => Listen is not null && NodeCredentials.IsExposed(Identity, Listen.Address);

    /// <summary>Determines whether Orleans' ports also accept a certificate that <see cref="Identity"/> has accepted.</summary>
    public bool IsOrleansPeer(X509Certificate2 certificate)
    {
        if (OrleansIdentity is not { AsksOthers: true } orleans)
        {
            return false;
        }

        return orleans == Identity
            || orleans.ForServer().RemoteCertificateValidationCallback!(this, certificate, null, SslPolicyErrors.None);
    }
}
