using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http.Features;

namespace Orleans.Doozer;

/// <summary>Determines the addresses at which clients can reach this process.</summary>
internal static class ServiceAddress
{
    // The types are loaded by name, so that this package does not depend on ASP.NET Core. Without it, there is no server.
    private const string Server = "Microsoft.AspNetCore.Hosting.Server";
    private static readonly Type? ServerType = Type.GetType($"{Server}.IServer, {Server}.Abstractions");
    private static readonly Type? AddressesType =
        Type.GetType($"{Server}.Features.IServerAddressesFeature, {Server}.Abstractions");

    /// <summary>Returns why clients cannot reach an address, or null if they can.</summary>
    public static string? FindProblem(Uri address) => address switch
    {
        { IsAbsoluteUri: false } => "it is relative",
        { Host: "" } => "it has no host",
        { Port: 0 } => "port 0 is a wildcard",
        _ when IsAnyHost(address) => $"{address.Host} is a wildcard address",
        _ => null,
    };

    /// <summary>Returns the application's web server, or null if it has none.</summary>
    public static object? FindServer(IServiceProvider services) => ServerType is null ? null : services.GetService(ServerType);

    /// <summary>Returns the listen addresses of a server that has started.</summary>
    public static IReadOnlyList<string> GetListenAddresses(object server)
    {
        var features = (IFeatureCollection?)ServerType!.GetProperty("Features")!.GetValue(server);
        var listening = AddressesType is null ? null : features?[AddressesType];
        if (listening is null)
        {
            return [];
        }

        return [.. (IEnumerable<string>)AddressesType!.GetProperty("Addresses")!.GetValue(listening)!];
    }

    /// <summary>Converts listen addresses to addresses that clients can call, and omits those that have no such form.</summary>
    /// <param name="listening">The addresses as the server reports them, including forms such as <c>http://+:8080</c>.</param>
    /// <param name="ownHost">Returns the address that replaces a wildcard host.</param>
    public static IReadOnlyList<Uri> ToReachable(IEnumerable<string> listening, Func<IPAddress> ownHost)
    {
        var reachable = new List<Uri>();
        foreach (var listener in Parse(listening))
        {
            var address = IsAnyHost(listener) ? new UriBuilder(listener) { Host = ownHost().ToString() }.Uri : listener;
            if (FindProblem(address) is null && !reachable.Contains(address))
            {
                reachable.Add(address);
            }
        }

        return reachable;
    }

    /// <summary>Determines whether a wildcard listener accepts connections at an address of this machine.</summary>
    public static bool HasWildcardFor(IEnumerable<string> listening, IPAddress own) => Parse(listening).Where(IsAnyHost)
        .Any(listener => listener.HostNameType == UriHostNameType.IPv6 || own.AddressFamily == AddressFamily.InterNetwork);

    /// <summary>Returns an address of this machine, preferring a network interface that has a gateway.</summary>
    public static IPAddress FindOwnHost() => NetworkInterface.GetAllNetworkInterfaces()
        .Where(adapter => adapter.OperationalStatus == OperationalStatus.Up
            && adapter.NetworkInterfaceType != NetworkInterfaceType.Loopback)
        .Select(adapter => adapter.GetIPProperties())
        .OrderByDescending(adapter => adapter.GatewayAddresses.Count)
        .SelectMany(adapter => adapter.UnicastAddresses.Select(own => own.Address).OrderBy(own => own.AddressFamily))
        .FirstOrDefault(own => !own.IsIPv6LinkLocal, IPAddress.Loopback);

    private static bool IsAnyHost(Uri address) =>
        IPAddress.TryParse(address.DnsSafeHost, out var host) && (host.Equals(IPAddress.Any) || host.Equals(IPAddress.IPv6Any));

    private static IEnumerable<Uri> Parse(IEnumerable<string> listening)
    {
        foreach (var text in listening)
        {
            var isLocalFile = text.Contains("://unix:", StringComparison.OrdinalIgnoreCase)
                || text.Contains("://pipe:", StringComparison.OrdinalIgnoreCase);
            var normalized = text
                .Replace("://+", "://[::]", StringComparison.Ordinal)
                .Replace("://*", "://[::]", StringComparison.Ordinal);
            if (!isLocalFile && Uri.TryCreate(normalized, UriKind.Absolute, out var address))
            {
                yield return address;
            }
        }
    }
}
