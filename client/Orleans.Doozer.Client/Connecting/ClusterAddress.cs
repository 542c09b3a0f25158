using System.Diagnostics.CodeAnalysis;
using System.Net;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>The address of a cluster, as applications pass it.</summary>
internal static class ClusterAddress
{
    /// <summary>Most read it from their configuration, and a connection string that is not there is null.</summary>
    /// <exception cref="ArgumentException">There is none.</exception>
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

    /// <summary>Reads it as <c>doozer</c> does, for either door.</summary>
    /// <exception cref="FormatException">It is none; the message says why.</exception>
    public static DoozerUri Parse(string uri)
    {
        try
        {
            return DoozerUri.Parse(uri) is { Addresses.Count: > 0 } parsed ? parsed : throw new FormatException("bad URI: it names a cluster and none of its nodes; add ca=host:port");
        }
        catch (UsageException exception)
        {
            throw new FormatException(exception.Message, exception);
        }
    }

    /// <summary>The nodes' membership registers, which tell where Orleans clients are taken.</summary>
    /// <exception cref="FormatException">A port leaves no room for one.</exception>
    public static IReadOnlyList<NodeAddress> RegistersOf(DoozerUri uri) => [.. uri.Addresses.Select(address => address.Port + RegisterAddress.Offset is var port and <= IPEndPoint.MaxPort
        ? new NodeAddress($"{address}", $"{address with { Port = port }}")
        : throw new FormatException($"{address} has no register: port {address.Port} + {RegisterAddress.Offset} is not a "
            + "valid port"))];
}
