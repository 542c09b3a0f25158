using System.Net;

namespace Orleans.Doozer;

/// <summary>Explains why callers may be unable to use the addresses that were derived from a server's listeners.</summary>
internal static class AnnouncementWarnings
{
    /// <summary>Returns a warning for each scheme with several ports, because callers treat them as equivalent.</summary>
    public static IEnumerable<string> OfPorts(string service, IEnumerable<Uri> announced) =>
        from address in announced
        group address by address.Scheme into scheme
        where scheme.DistinctBy(address => address.Port).Count() > 1
        select $"callers use {string.Join(" and ", scheme)} in turn. If these ports differ, as those for HTTP/1.1 and gRPC do, "
            + $"pass one address: {FormatCall(service, scheme.First())}. Give each other port a named endpoint: "
            + FormatCall($"_grpc.{service}", scheme.Last());

    /// <summary>Returns a warning if a wildcard listener is announced at another address than the cluster sees, or null.</summary>
    /// <param name="service">The service's name.</param>
    /// <param name="listening">The server's listen addresses.</param>
    /// <param name="announced">The announced addresses.</param>
    /// <param name="routes">The addresses through which this machine reaches the cluster.</param>
    public static string? OfRoute(
        string service, IReadOnlyList<string> listening, IReadOnlyList<Uri> announced, IReadOnlyList<IPAddress> routes)
    {
        foreach (var route in routes.Where(route => !IPAddress.IsLoopback(route) && !route.IsIPv6LinkLocal))
        {
            if (announced.Any(IsOnRoute) || !ServiceAddress.HasWildcardFor(listening, route))
            {
                continue;
            }

            var alternative = ServiceAddress.ToReachable(listening, () => route).First(IsOnRoute);
            return $"it is announced at {string.Join(" and ", announced)}, but this machine reaches the cluster through {route}. "
                + $"If the callers are on that network, pass its address: {FormatCall(service, alternative)}";
        }

        return null;

        bool IsOnRoute(Uri address) => IPAddress.TryParse(address.DnsSafeHost, out var host) && routes.Contains(host);
    }

    private static string FormatCall(string service, Uri address) =>
        $"AnnounceDoozerEndpoint(\"{service}\", new Uri(\"{address}\"))";
}
