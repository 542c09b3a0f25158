using System.Net;
using System.Net.Sockets;

namespace Orleans.Doozer.Server;

/// <summary>Decides which IP address of its name a node advertises.</summary>
internal static class AddressChoice
{
    /// <summary>Prefers an address that this machine has, and then IPv4. Behind NAT, the machine has none of them.</summary>
    public static IPAddress Choose(IEnumerable<IPAddress> resolved, Func<IPAddress, bool> isLocal) =>
        resolved.OrderByDescending(isLocal)
            .ThenByDescending(address => address.AddressFamily == AddressFamily.InterNetwork)
            .First();

    /// <summary>Returns the address to which a running node must move, or null if it stays.</summary>
    /// <remarks>
    /// A node never leaves an address of its own for a foreign one. A faulty name server could otherwise stop all nodes at once.
    /// </remarks>
    public static IPAddress? FindMove(IPAddress current, IReadOnlyCollection<IPAddress> resolved, Func<IPAddress, bool> isLocal)
    {
        var usable = resolved.Where(IsRoutable).ToList();
        if (usable.Count == 0)
        {
            return null;
        }

        var best = Choose(usable, isLocal);
        var isListed = usable.Contains(current);
        if (isLocal(current))
        {
            return !isListed && isLocal(best) ? best : null;
        }

        return !isListed || isLocal(best) ? best : null;
    }

    /// <summary>Determines whether other machines could reach an address.</summary>
    public static bool IsRoutable(IPAddress address) =>
        !IPAddress.IsLoopback(address) && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any);

    /// <summary>Determines whether this machine has an address, which is the case if a socket can be bound to it.</summary>
    public static bool IsLocal(IPAddress address)
    {
        try
        {
            using var probe = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            probe.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException exception) when (exception.SocketErrorCode != SocketError.TooManyOpenSockets)
        {
            return false;
        }
    }
}
