using System.Net;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>Decides at which URL the user of one node's web UI reaches that of another.</summary>
internal static class WebLink
{
    /// <summary>Returns the URL, or null if the web UI is missing or reachable only on that node's machine.</summary>
    /// <param name="listening">The URL at which the node's web UI listens.</param>
    /// <param name="clientAddress">The address that the node advertises to clients.</param>
    public static string? Of(string? listening, string clientAddress)
    {
        if (!Uri.TryCreate(listening, UriKind.Absolute, out var web)
            || !Uri.TryCreate($"tcp://{clientAddress}", UriKind.Absolute, out var client))
        {
            return null;
        }

        if (IPAddress.TryParse(web.Host, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)))
        {
            return $"{web.Scheme}://{client.Host}:{web.Port}";
        }

        return web.IsLoopback && !client.IsLoopback ? null : $"{web.Scheme}://{web.Host}:{web.Port}";
    }
}
