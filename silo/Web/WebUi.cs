using System.Net;
using Orleans.Doozer.Viewer;

namespace Doozer.Silo.Web;

/// <summary>The web UI of this process. It outlives the silo, which may restart inside the process.</summary>
internal sealed class WebUi : IAsyncDisposable
{
    private readonly ViewerHost? _host;

    private WebUi(ViewerHost? host, string? notice)
    {
        _host = host;
        Notice = notice;
    }

    /// <summary>Gets the startup message for the operator, or null if the web UI is disabled.</summary>
    public string? Notice { get; }

    /// <summary>Starts the web UI, unless it is disabled.</summary>
    /// <exception cref="SettingsException">The address given with -w cannot be bound.</exception>
    public static async Task<WebUi> StartAsync(SiloSettings settings, ViewerNode node, Action<ILoggingBuilder> logging)
    {
        if (settings.Web is not { } web)
        {
            return new(null, null);
        }

        var options = new DoozerViewerOptions
        {
            Address = web.Address,
            ReadWriteSecret = settings.ReadWriteSecret,
            ReadOnlySecret = settings.ReadOnlySecret,

            // An account on this machine does not imply knowledge of the cluster's secret.
            Cluster = settings.Identity,
            AllowRemote = web.AllowRemote,

            // Browsers do not trust a certificate derived from a secret, and loopback traffic needs no encryption.
            Identity = settings.Identity is { } identity
                && (identity.Expires is not null || !IPAddress.IsLoopback(web.Address.Address)) ? identity : null,
        };
        foreach (var name in web.HostNames)
        {
            options.HostNames.Add(name);
        }

        // A failure to start is reported in one line below, so the host's longer report of it is suppressed.
        var starting = true;
        try
        {
            var host = await ViewerHost.StartAsync(node, options, builder =>
            {
                logging(builder);
                builder.AddFilter("Microsoft.Extensions.Hosting.Internal.Host", level => !starting && level >= LogLevel.Warning);
            });
            starting = false;
            var hint = settings.Identity?.Secret is not null ? " (sign in with the cluster's secret)"
                : string.IsNullOrEmpty(settings.ReadWriteSecret) ? " (read only; set DOOZER_RWSECRET to allow editing)" : "";
            return new(host, $"the web UI is at {(options.Identity is null ? "http" : "https")}://{web.Name}/{hint}");
        }
        catch (IOException exception) when (web.IsDefault)
        {
            // The web UI is optional, so several nodes on one machine can all serve without -w.
            return new(null, $"no web UI: {Reason(exception, web)}; choose another address with -w, or disable it with -w false");
        }
        catch (IOException exception)
        {
            throw new SettingsException(
                $"-w: {Reason(exception, web)}; choose another address, or disable the web UI with -w false");
        }
    }

    public ValueTask DisposeAsync() => _host?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static string Reason(IOException exception, WebSettings web) =>
        exception.InnerException is Microsoft.AspNetCore.Connections.AddressInUseException
            ? $"the address {web.Name} is in use" : exception.Message;
}
