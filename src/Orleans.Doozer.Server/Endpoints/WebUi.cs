using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>A node's web UI, with the access rules that follow from the node's settings.</summary>
/// <param name="Host">The running server, or null if its default address is in use.</param>
/// <param name="Notice">The startup message for the operator.</param>
internal sealed record WebUi(ViewerHost? Host, string Notice) : IAsyncDisposable
{
    /// <summary>Starts the web UI, or returns null if it is disabled.</summary>
    /// <exception cref="IOException">
    /// The address cannot be bound. The message has no remedy, which depends on the host.
    /// </exception>
    public static async Task<WebUi?> StartAsync(NodeSettings settings, ViewerNode node, Action<ILoggingBuilder> logging)
    {
        if (settings.Web is not { } web)
        {
            return null;
        }

        var options = CreateOptions(settings, web);

        // The caller reports a failure to start in one line, so the host's longer report of it is suppressed.
        var starting = true;
        try
        {
            var host = await ViewerHost.StartAsync(node, options, builder =>
            {
                logging(builder);
                builder.AddFilter("Microsoft.Extensions.Hosting.Internal.Host", level => !starting && level >= LogLevel.Warning);
            });
            starting = false;
            var scheme = options.Identity is null ? "http" : "https";
            node.WebUrl = $"{scheme}://{web.Name}";
            return new(host, $"the web UI is at {scheme}://{web.Name}/{DescribeAccess(settings)}");
        }
        catch (IOException exception) when (exception.InnerException is AddressInUseException)
        {
            throw new IOException($"the address {web.Name} is in use", exception);
        }
    }

    /// <summary>Starts and announces the web UI, unless it is disabled or the host has opened it.</summary>
    public static async Task<WebUi?> StartUnlessOpenAsync(NodePlan plan, NodeSettings settings, ViewerNode node)
    {
        try
        {
            var web = plan.IsWebUiOpen ? null : await StartAsync(settings, node, plan.Logging);
            if (web is not null)
            {
                plan.Announce(NodeEvent.WebOpened, $"Doozer: {web.Notice}");
            }

            return web;
        }
        catch (IOException exception)
        {
            throw plan.CreateListenError(nameof(settings.Web), $"the web UI cannot start: {exception.Message}");
        }
    }

    public ValueTask DisposeAsync() => Host?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static DoozerViewerOptions CreateOptions(NodeSettings settings, WebSettings web)
    {
        // Browsers do not trust a certificate derived from a secret, and loopback traffic needs no encryption.
        var usesHttps = settings.Identity?.Expires is not null || !IPAddress.IsLoopback(web.Address.Address);
        var options = new DoozerViewerOptions
        {
            Address = web.Address,
            ReadWriteSecret = settings.ReadWriteSecret,
            ReadOnlySecret = settings.ReadOnlySecret,

            // An account on this machine does not imply knowledge of the cluster's secret.
            Cluster = settings.Identity,
            AllowRemote = web.AllowRemote,
            Identity = usesHttps ? settings.Identity : null,
            PushesMetrics = web.PushesMetrics,
            StoreCount = settings.Stores.Count,
        };
        foreach (var name in web.HostNames)
        {
            options.HostNames.Add(name);
        }

        return options;
    }

    public static string DescribeAccess(NodeSettings settings)
    {
        // Beside a password for writing, the secret lets a user at most read.
        if (settings.Identity?.Secret is not null && !settings.HasReadWriteSecret)
        {
            return " (sign in with the cluster's secret)";
        }

        if (settings.HasReadWriteSecret || settings.HasReadOnlySecret)
        {
            return " (sign in with a password)";
        }

        return settings.Identity is { AsksOthers: true }
            ? " (sign in with an access token)"
            : " (read only; set DOOZER_SECRET to allow editing)";
    }
}
