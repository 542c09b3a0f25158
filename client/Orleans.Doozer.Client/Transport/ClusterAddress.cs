using System.Diagnostics.CodeAnalysis;
using System.Net;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>Validates and parses the cluster URI that an application specifies.</summary>
internal static class ClusterAddress
{
    /// <summary>Checks that a URI is present. It usually comes from a connection string, which is null if missing.</summary>
    /// <exception cref="ArgumentException">The URI is null or empty.</exception>
    public static void Require([NotNull] string? uri)
    {
        if (string.IsNullOrEmpty(uri))
        {
            throw new ArgumentException(
                "The address of the Doozer cluster is missing; expected a URI such as doozer:?ca=host:8046. If it comes from a "
                + "connection string, check that the configuration has one of that name.",
                nameof(uri));
        }
    }

    /// <summary>Parses a URI for either transport, with the same rules as the <c>doozer</c> CLI.</summary>
    /// <exception cref="FormatException">The URI is invalid.</exception>
    public static DoozerUri Parse(string uri) => DoozerUri.Parse(uri) is { Addresses.Count: > 0 } parsed
        ? parsed
        : throw new FormatException("bad URI: it names a cluster and none of its nodes; add ca=host:port");

    /// <summary>Returns the addresses of the nodes' membership registers, which list the Orleans gateways.</summary>
    /// <exception cref="FormatException">A register's port would be out of range.</exception>
    public static IReadOnlyList<NodeAddress> RegistersOf(DoozerUri uri) => [.. uri.Addresses.Select(RegisterOf)];

    /// <summary>Determines whether each address can have a register. A port that a container maps may be too high.</summary>
    public static bool HasRegisters(DoozerUri uri) =>
        uri.Addresses.All(address => address.Port + RegisterAddress.PortOffset <= IPEndPoint.MaxPort);

    /// <summary>Converts the addresses of registers to the client addresses of their nodes.</summary>
    public static IEnumerable<(string Node, string Address)> ClientAddressesOf(IEnumerable<(string, string)> registers)
    {
        foreach (var (node, register) in registers)
        {
            if (ServerAddress.TryParse(register, out var address) && address.Port > RegisterAddress.PortOffset)
            {
                yield return (node, $"{address with { Port = address.Port - RegisterAddress.PortOffset }}");
            }
        }
    }

    private static NodeAddress RegisterOf(ServerAddress address)
    {
        var port = address.Port + RegisterAddress.PortOffset;
        return port <= IPEndPoint.MaxPort
            ? new NodeAddress($"{address}", $"{address with { Port = port }}")
            : throw new FormatException(
                $"{address} has no register: port {address.Port} + {RegisterAddress.PortOffset} is not a valid port");
    }
}
