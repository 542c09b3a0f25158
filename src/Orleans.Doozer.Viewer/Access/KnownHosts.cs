using System.Net;
using Microsoft.AspNetCore.Http;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>
/// The allowed Host header values, which prevent DNS rebinding. An attacker can point a domain at this node after the attacker's
/// page has loaded. The browser then treats the web UI as same-origin with that page, but still sends the attacker's domain as
/// Host. IP addresses cannot be rebound, so they are always allowed.
/// </summary>
internal sealed class KnownHosts
{
    private readonly HashSet<string> _names = new(StringComparer.OrdinalIgnoreCase) { "localhost", Environment.MachineName };

    public KnownHosts(DoozerViewerOptions options) => _names.UnionWith(options.HostNames);

    /// <exception cref="ViewerException">The host name is not allowed.</exception>
    public void Require(HostString host)
    {
        var name = host.Host;
        if (!IPAddress.TryParse(name.Trim('[', ']'), out _) && !_names.Contains(name.TrimEnd('.')))
        {
            var shown = name.Length <= 100 ? name : name[..100];
            throw ViewerException.Forbidden(
                "host",
                $"the host name '{shown}' is not allowed; use the node's IP address, or allow the name with --web-host "
                    + "(embedded: DoozerEndpointOptions.WebHosts)");
        }
    }
}
