using System.Net;
using Orleans.Doozer.Viewer;

namespace Doozer.Silo.Web;

/// <summary>The web view of this process. It outlives the silo, which may restart inside the process.</summary>
internal sealed class WebView : IAsyncDisposable
{
    private readonly ViewerHost? _host;

    private WebView(ViewerHost? host, string? notice)
    {
        _host = host;
        Notice = notice;
    }

    /// <summary>What the operator should know; null without a web view that was not wanted.</summary>
    public string? Notice { get; }

    /// <summary>Starts it, if it is wanted.</summary>
    /// <exception cref="SettingsException">It cannot be had as it was asked for.</exception>
    public static async Task<WebView> StartAsync(SiloSettings settings, ViewerNode node, Action<ILoggingBuilder> logging)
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

            // Who has a user on this machine has not the cluster's secret yet.
            Cluster = settings.Identity,
            AllowRemote = web.AllowRemote,
            // A browser knows no certificate that came from a secret; on this machine there is nobody to hide from.
            Identity = settings.Identity is { } identity && (identity.Expires is not null || !IPAddress.IsLoopback(web.Address.Address)) ? identity : null,
        };
        foreach (var name in web.HostNames)
        {
            options.HostNames.Add(name);
        }

        // That it cannot start is told in one line below; what its host logs of that would be the same in many.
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
            // A page is not worth a node: several that were started on one machine without -w all serve.
            return new(null, $"no web UI: {Reason(exception, web)}; choose another address with -w, or disable it with -w false");
        }
        catch (IOException exception)
        {
            throw new SettingsException($"-w: {Reason(exception, web)}; choose another address, or disable the web UI with -w false");
        }
    }

    public ValueTask DisposeAsync() => _host?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static string Reason(IOException exception, WebSettings web) =>
        exception.InnerException is Microsoft.AspNetCore.Connections.AddressInUseException
            ? $"the address {web.Name} is in use" : exception.Message;
}
