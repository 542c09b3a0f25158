using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Orleans.Connections.Security;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering;

/// <summary>Configures mutual TLS for Orleans connections, between silos and from clients.</summary>
internal static class OrleansTls
{
    /// <summary>
    /// Aborts a connection when the secret or CA that authenticated its peer is removed. Add it after the TLS middleware.
    /// </summary>
    public static void AbortWhenUntrusted(ClusterIdentity identity, IConnectionBuilder connections) =>
        connections.Use(next => async connection =>
        {
            using var accepted = identity.WhileAccepted(
                connection.Features.Get<ITlsConnectionFeature>()?.RemoteCertificate,
                () => connection.Abort(new("the peer's secret or certificate is no longer trusted")));
            await next(connection);
        });

    public static TlsOptions For(ClusterIdentity identity) => new()
    {
        // Orleans requires a certificate here. The callbacks below give each new connection the current one.
        LocalCertificate = identity.ForServer().ServerCertificateContext?.TargetCertificate,
        RemoteCertificateMode = RemoteCertificateMode.RequireCertificate,
        ClientCertificateMode = RemoteCertificateMode.AllowCertificate,
        RemoteCertificateValidation = (certificate, chain, _) => identity.Accepts(certificate, chain),
        OnAuthenticateAsServer = (_, server) =>
        {
            var wanted = identity.ForServer();
            var options = (SslServerAuthenticationOptions)server.SslServerAuthenticationOptions;
            options.ServerCertificateSelectionCallback = null;
            options.ServerCertificateContext = wanted.ServerCertificateContext;
            options.CertificateChainPolicy = wanted.CertificateChainPolicy;
            options.AllowTlsResume = wanted.AllowTlsResume;
        },
        OnAuthenticateAsClient = (_, client) =>
        {
            var wanted = identity.ForClient("doozer");
            var options = (SslClientAuthenticationOptions)client.SslClientAuthenticationOptions;
            options.TargetHost = wanted.TargetHost;
            options.ClientCertificates = null;
            options.LocalCertificateSelectionCallback = null;
            options.ClientCertificateContext = wanted.ClientCertificateContext;
            options.CertificateChainPolicy = wanted.CertificateChainPolicy;
            options.AllowTlsResume = wanted.AllowTlsResume;
        },
    };
}
