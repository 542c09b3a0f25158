using System.ComponentModel;
using System.Net;
using System.Net.Sockets;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Groups clients for rate and connection limits: by IPv4 address, or by IPv6 /64 network, because every user has at least a /64.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AddressGroup
{
    private const int NetworkBytes = 8;

    /// <summary>Returns an address's group, or <see cref="IPAddress.None"/> without an address, as on a Unix socket.</summary>
    public static IPAddress Of(IPAddress? address)
    {
        if (address is null || address.IsIPv4MappedToIPv6)
        {
            return address?.MapToIPv4() ?? IPAddress.None;
        }

        if (address.AddressFamily != AddressFamily.InterNetworkV6)
        {
            return address;
        }

        var bytes = address.GetAddressBytes();
        bytes.AsSpan(NetworkBytes).Clear();
        return new(bytes);
    }

    /// <summary>Returns the group of a connection's remote endpoint.</summary>
    public static IPAddress Of(EndPoint? client) => Of((client as IPEndPoint)?.Address);
}
