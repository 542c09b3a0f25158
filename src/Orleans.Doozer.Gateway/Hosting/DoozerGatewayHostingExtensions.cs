using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Doozer;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Gateway.Hosting;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Security;

namespace Orleans.Hosting;

/// <summary>Serves the Doozer TCP protocol on a Kestrel listener.</summary>
internal static class DoozerGatewayHostingExtensions
{
    /// <summary>Adds the gateway's services. The host must also have <see cref="Orleans.Doozer.Runtime.IStoreNodes"/>, which
    /// <c>AddDoozer()</c> registers. Invalid options fail host startup with an error that names them.</summary>
    public static IServiceCollection AddDoozerGateway(
        this IServiceCollection services, Action<DoozerGatewayOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddMetrics();
        services.AddLogging();
        DoozerClock.AddTo(services);
        var options = services.AddOptions<DoozerGatewayOptions>().ValidateOnStart();
        if (configure is not null)
        {
            options.Configure(configure);
        }

        options.PostConfigure<IServiceProvider>(static (gateway, provider) =>
            gateway.ReachableNodes ??= provider.GetService<NodeLocator>() is { } locator
                ? () => locator.ActiveNodes().Select(static node => node.Value)
                : null);
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<DoozerGatewayOptions>, DoozerGatewayOptionsValidator>());
        services.TryAddSingleton<AuditTrail>();
        services.TryAddSingleton<DoozerConnectionHandler>();
        return services;
    }

    /// <summary>Serves Doozer's protocol on this listener. Call <see cref="UseTls"/> first to encrypt it.</summary>
    public static ListenOptions UseDoozerGateway(this ListenOptions listen)
    {
        ArgumentNullException.ThrowIfNull(listen);

        // No HTTP here: without this Kestrel would offer HTTP/2 to clients that negotiate a protocol over TLS.
        listen.Protocols = HttpProtocols.None;
        listen.UseConnectionHandler<DoozerConnectionHandler>();
        return listen;
    }

    /// <summary>Encrypts this listener. If <paramref name="identity"/> requires it, clients authenticate with the cluster's
    /// credentials or an access token.</summary>
    public static ListenOptions UseTls(this ListenOptions listen, ClusterIdentity identity)
    {
        ArgumentNullException.ThrowIfNull(listen);
        ArgumentNullException.ThrowIfNull(identity);
        listen.Protocols = HttpProtocols.None;
        listen.Use(next => connection => PlaintextDetector.RejectPlaintextAsync(connection, next, TimeProvider.System));
        var audit = listen.ApplicationServices.GetService<AuditTrail>();
        listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = context => ValueTask.FromResult(identity.ForServer(
                admitsTokens: true,
                reason => audit?.Refused(
                    $"{(context.Connection.RemoteEndPoint as IPEndPoint)?.Address}", $"a connection, because {reason}"))),
        });
        listen.Use(next => async connection =>
        {
            using var registration = identity.WhileAccepted(
                connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate,
                () => connection.Abort(new("the secret or certificate of the client was changed")));
            await next(connection);
        });
        return listen;
    }
}
