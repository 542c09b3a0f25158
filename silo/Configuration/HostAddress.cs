using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Silo;

/// <summary>Reads and resolves the addresses in doozerd's options.</summary>
internal static class HostAddress
{
    private const string Example = "write host:port, for example 127.0.0.1:8046";

    /// <summary>Parses <c>host:port</c>; the port is optional.</summary>
    /// <exception cref="SettingsException">The text is not an address.</exception>
    public static ServerAddress Parse(string option, string text, int defaultPort) =>
        ServerAddress.ParseNodeSetting(text, defaultPort, out var address) switch
        {
            AddressError.None => address,
            AddressError.InvalidPort =>
                throw new SettingsException($"{option}: '{text}' needs a port from 1 to 65535 after the colon; write host:port"),
            AddressError.MissingHost => throw new SettingsException($"{option}: '{text}' has no host; {Example}"),
            _ => throw new SettingsException($"{option}: '{text}' is not an address; {Example}"),
        };

    /// <summary>Derives another address of the same node from its client address.</summary>
    /// <exception cref="SettingsException">The derived port is out of range.</exception>
    public static ServerAddress Plus(this ServerAddress address, string option, int offset) => address.Port + offset <= 65535
        ? address with { Port = address.Port + offset }
        : throw new SettingsException($"{option}: the node at {address} also needs port {address.Port + offset}, "
            + $"which is beyond 65535; choose a port of at most {65535 - offset}");

    /// <summary>Reverses <see cref="Plus"/>.</summary>
    public static ServerAddress Minus(this ServerAddress address, int offset) => address with { Port = address.Port - offset };

    /// <summary>Resolves the host, as <see cref="AddressChoice.Choose"/> prefers.</summary>
    /// <exception cref="SocketException">The host has no IP address.</exception>
    public static IPEndPoint Resolve(this ServerAddress address)
    {
        if (IPAddress.TryParse(address.Host, out var literal))
        {
            return new IPEndPoint(literal, address.Port);
        }

        var found = Dns.GetHostAddresses(address.Host);
        return found.Length > 0
            ? new IPEndPoint(AddressChoice.Choose(found, AddressChoice.IsLocal), address.Port)
            : throw new SocketException((int)SocketError.HostNotFound);
    }
}
