using System.Collections;
using System.Net.Security;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Security;
using Orleans.Doozer.Viewer.Access;
using Orleans.Doozer.Viewer.Api;
using Orleans.Doozer.Viewer.Api.Streams;
using Orleans.Doozer.Viewer.Feeds;
using Orleans.Doozer.Viewer.Health;
using Orleans.Doozer.Viewer.Live;
using Orleans.Doozer.Viewer.Pages;

namespace Orleans.Doozer.Viewer;

/// <summary>Hosts the web UI separately from the silo, so that it also responds while the silo starts or restarts.</summary>
internal sealed class ViewerHost : IAsyncDisposable
{
    internal const string CsrfHeader = "X-Doozer-Csrf";
    private static readonly string[] CollectorVariables = ["OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"];
    internal const int MaxConnections = 1000;
    private readonly WebApplication _app;

    private ViewerHost(WebApplication app, Uri address)
    {
        _app = app;
        Address = address;
    }

    /// <summary>Gets the listen address.</summary>
    public Uri Address { get; }

    /// <summary>Starts the web UI.</summary>
    /// <param name="node">The node to show; it need not be serving yet.</param>
    /// <param name="options">The address, secrets and limits.</param>
    /// <param name="logging">Configures logging.</param>
    /// <param name="time">The clock, or null for the system clock.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="IOException">The address is in use, or cannot be listened on.</exception>
    public static async Task<ViewerHost> StartAsync(
        ViewerNode node, DoozerViewerOptions options, Action<ILoggingBuilder>? logging = null, TimeProvider? time = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(options);
        var app = Build(node, options, web => Listen(web, options), logging, time);
        try
        {
            await app.StartAsync(cancellationToken);
            var addresses = app.Services.GetRequiredService<IServer>().Features.GetRequiredFeature<IServerAddressesFeature>();
            return new(app, new Uri(addresses.Addresses.First()));
        }
        catch (Exception exception)
        {
            await app.DisposeAsync();
            throw exception is System.Net.Sockets.SocketException
                ? new IOException($"cannot listen on {options.Address}: {exception.Message}", exception) : exception;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await using var app = _app;
        await app.StopAsync();
    }

    /// <summary>Builds the application. <paramref name="listen"/> adds the listener.</summary>
    internal static WebApplication Build(
        ViewerNode node, DoozerViewerOptions options, Action<IWebHostBuilder> listen, Action<ILoggingBuilder>? logging,
        TimeProvider? time)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "doozer-viewer" });
        logging?.Invoke(builder.Logging);
        builder.Services.AddSingleton(node).AddSingleton(options).AddSingleton(time ?? TimeProvider.System);
        AddServices(builder.Services, options);
        listen(builder.WebHost);

        // The OpenTelemetry exporter reads its settings from the configuration. No other variable should affect this host.
        builder.Configuration.AddInMemoryCollection(Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Where(variable => ((string)variable.Key).StartsWith("OTEL_", StringComparison.Ordinal))
            .Select(variable => KeyValuePair.Create((string)variable.Key, (string?)variable.Value)));
        var app = builder.Build();
        Use(app);
        return app;
    }

    private static void Listen(IWebHostBuilder web, DoozerViewerOptions options) => web
        .UseKestrelCore()
        .UseKestrelHttpsConfiguration()
        .UseBoundedBuffers()
        .UseFileDescriptorLimit(MaxConnections)
        .ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentUpgradedConnections = options.MaxSockets;

            // TransferLimiter limits the body. Kestrel's limit resets the connection, so a client that is still sending would
            // not receive the error. Without it, Kestrel discards the rest of a refused body for up to five seconds.
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Listen(options.Address, listen =>
            {
                listen.Protocols = HttpProtocols.Http1;
                ConnectionLimit.Use(listen, MaxConnections);
                if (options.Identity is { } identity)
                {
                    listen.UseHttps(new TlsHandshakeCallbackOptions
                    {
                        OnConnection = _ => ValueTask.FromResult(ForBrowsers(identity)),
                    });
                }
            });
        });

    private static SslServerAuthenticationOptions ForBrowsers(ClusterIdentity identity)
    {
        var options = identity.ForServer();
        options.ClientCertificateRequired = false;
        options.RemoteCertificateValidationCallback = null;
        return options;
    }

    private static void AddServices(IServiceCollection services, DoozerViewerOptions options)
    {
        services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(5));
        services.AddSingleton<IHostLifetime, PassiveLifetime>();
        services.AddRoutingCore();
        services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true);

        InMemoryKeyRepository.Add(services);
        services.AddSingleton<SessionStore>();
        services.AddAuthentication(SessionHandler.SchemeName)
            .AddScheme<AuthenticationSchemeOptions, SessionHandler>(SessionHandler.SchemeName, null);
        services.AddAntiforgery(antiforgery =>
        {
            antiforgery.HeaderName = CsrfHeader;
            antiforgery.SuppressXFrameOptionsHeader = true;

            // The check precedes TransferLimiter, so it must not read the body.
            antiforgery.SuppressReadingTokenFromFormBody = true;
            SessionHandler.ConfigureCookie(antiforgery.Cookie, options, "csrf");
        });
        var telemetry = services.AddOpenTelemetry()
            .ConfigureResource(resource => resource.AddService("doozerd").AddEnvironmentVariableDetector())
            .WithMetrics(metrics => metrics
                .AddMeter(DoozerMetrics.MeterName, DoozerMetrics.MeterName + ".*", "System.Runtime")
                .AddView(instrument => MetricSeries.Limit(instrument, options.StoreCount))
                .AddPrometheusExporter());
        if (options.PushesMetrics
            && Environment.GetEnvironmentVariable("OTEL_METRICS_EXPORTER") != "none"
            && CollectorVariables.Any(static name => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(name))))
        {
            // Only UseOtlpExporter reads the OTEL_EXPORTER_OTLP_METRICS_* variables, but it also exports logs, which contain
            // client addresses. No traces are exported, because no activity source is registered.
            telemetry.UseOtlpExporter();
            services.AddLogging(logs => logs.AddFilter<OpenTelemetryLoggerProvider>(category: null, LogLevel.None));
        }

        services.AddSingleton<TokenAuthenticator>().AddSingleton<TokenSessions>();
        services.AddSingleton<AccessPolicy>().AddSingleton<KnownHosts>();
        services.AddSingleton<AuthenticationThrottle>().AddSingleton<AuditTrail>().AddSingleton<SessionRoutes>();
        services.AddSingleton<ReadBarrier>();
        services.AddSingleton<ReadRoutes>().AddSingleton<RecentChanges>().AddSingleton<HistoryRoutes>();
        services.AddSingleton<WriteRoutes>().AddSingleton<LeaseRoutes>().AddSingleton<CompareRoutes>();
        services.AddSingleton<RollbackRoutes>().AddSingleton<TokenRoutes>().AddSingleton<JobRoutes>();
        services.AddSingleton<StreamRoutes>().AddSingleton<StreamRepairRoutes>().AddSingleton<WarningRoutes>();
        services.AddSingleton<ClusterFeed>().AddSingleton<LockFeed>().AddSingleton<PaxosFeed>().AddSingleton<Series>();
        services.AddSingleton<FeedRoutes>().AddSingleton<LiveRoutes>();
        services.AddSingleton<EmbeddedFiles>().AddSingleton<PageRoutes>();
        services.AddHostedService<SeriesClock>();
        HealthRoutes.AddChecks(services);
    }

    private static void Use(WebApplication app)
    {
        app.UseMiddleware<SecurityHeaders>();
        app.UseMiddleware<ErrorWriter>();
        app.UseMiddleware<StorePrefix>();
        app.UseRouting();
        app.UseAuthentication();
        app.UseWebSockets(new WebSocketOptions
        {
            KeepAliveInterval = TimeSpan.FromSeconds(15),
            KeepAliveTimeout = TimeSpan.FromSeconds(15),
        });
        app.UseMiddleware<DenialAudit>();
        app.UseMiddleware<AccessGuard>();
        app.UseMiddleware<TransferLimiter>();
        app.UseMiddleware<StrictInput>();
        var services = app.Services;
        services.GetRequiredService<SessionRoutes>().Map(app);
        services.GetRequiredService<ReadRoutes>().Map(app);
        services.GetRequiredService<HistoryRoutes>().Map(app);
        services.GetRequiredService<WriteRoutes>().Map(app);
        services.GetRequiredService<LeaseRoutes>().Map(app);
        services.GetRequiredService<TokenRoutes>().Map(app);
        services.GetRequiredService<JobRoutes>().Map(app);
        services.GetRequiredService<StreamRoutes>().Map(app);
        services.GetRequiredService<StreamRepairRoutes>().Map(app);
        services.GetRequiredService<WarningRoutes>().Map(app);
        services.GetRequiredService<CompareRoutes>().Map(app);
        services.GetRequiredService<RollbackRoutes>().Map(app);
        services.GetRequiredService<FeedRoutes>().Map(app);
        services.GetRequiredService<LiveRoutes>().Map(app);
        ApiRouting.MapUnknown(app);
        HealthRoutes.Map(app);
        app.MapPrometheusScrapingEndpoint("/metrics", null, pipeline => pipeline.Use(TokenMetricsFilter.InvokeAsync), null)
            .WithMetadata(AccessRequirement.ReadMetrics);
        services.GetRequiredService<PageRoutes>().Map(app);
    }
}
