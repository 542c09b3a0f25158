using System.Net;
using System.Net.NetworkInformation;
using Microsoft.AspNetCore.Http.Features;

namespace Orleans.Doozer;

/// <summary>Where others reach this process.</summary>
internal static class ServiceAddress
{
    // By name: this package needs no web framework, and an application without one has no server.
    private const string Server = "Microsoft.AspNetCore.Hosting.Server";
    private static readonly Type? ServerType = Type.GetType($"{Server}.IServer, {Server}.Abstractions");
    private static readonly Type? AddressesType = Type.GetType($"{Server}.Features.IServerAddressesFeature, {Server}.Abstractions");

    /// <summary>Says why others cannot reach an address; null when they can.</summary>
    public static string? Describe(Uri address) => address switch
    {
        { IsAbsoluteUri: false } => "it is relative",
        { Host: "" } => "it has no host",
        { Port: 0 } => "port 0 is a wildcard",
        _ when IsAnyHost(address) => $"{address.Host} is a wildcard address",
        _ => null,
    };

    /// <summary>The application's own web server; null when it has none.</summary>
    public static object? ServerOf(IServiceProvider services) => ServerType is null ? null : services.GetService(ServerType);

    /// <summary>What a server listens on, once it does, as others can call it.</summary>
    public static IReadOnlyList<Uri> ListenedBy(object server)
    {
        var features = (IFeatureCollection?)ServerType!.GetProperty("Features")!.GetValue(server);
        var listening = AddressesType is null ? null : features?[AddressesType];
        return listening is null ? [] : ReachableOf((IEnumerable<string>)AddressesType!.GetProperty("Addresses")!.GetValue(listening)!, FindOwnHost);
    }

    /// <summary>The addresses of these that others can call.</summary>
    /// <param name="listening">As servers write them: <c>http://+:8080</c> too.</param>
    /// <param name="ownHost">What stands for "all addresses of this machine".</param>
    public static IReadOnlyList<Uri> ReachableOf(IEnumerable<string> listening, Func<IPAddress> ownHost)
    {
        var reachable = new List<Uri>();
        foreach (var text in listening)
        {
            var isLocalFile = text.Contains("://unix:", StringComparison.OrdinalIgnoreCase) || text.Contains("://pipe:", StringComparison.OrdinalIgnoreCase);
            if (isLocalFile || !Uri.TryCreate(text.Replace("://+", "://0.0.0.0", StringComparison.Ordinal).Replace("://*", "://0.0.0.0", StringComparison.Ordinal), UriKind.Absolute, out var address))
            {
                continue;
            }

            address = IsAnyHost(address) ? new UriBuilder(address) { Host = ownHost().ToString() }.Uri : address;
            if (Describe(address) is null && !reachable.Contains(address))
            {
                reachable.Add(address);
            }
        }

        return reachable;
    }

    private static bool IsAnyHost(Uri address) =>
        IPAddress.TryParse(address.DnsSafeHost, out var host) && (host.Equals(IPAddress.Any) || host.Equals(IPAddress.IPv6Any));

    /// <summary>The address of this machine in the network that leads to others.</summary>
    private static IPAddress FindOwnHost() => NetworkInterface.GetAllNetworkInterfaces()
        .Where(card => card.OperationalStatus == OperationalStatus.Up && card.NetworkInterfaceType != NetworkInterfaceType.Loopback)
        .Select(card => card.GetIPProperties())
        .OrderByDescending(card => card.GatewayAddresses.Count)
        .SelectMany(card => card.UnicastAddresses.Select(own => own.Address).OrderBy(own => own.AddressFamily))
        .FirstOrDefault(own => !own.IsIPv6LinkLocal, IPAddress.Loopback);
}
