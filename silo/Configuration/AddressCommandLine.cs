using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Silo;

/// <summary>Reads the addresses of this node and its peers.</summary>
internal static class AddressCommandLine
{
    /// <summary>Reads the advertised address, both as written and resolved, and the listen address.</summary>
    /// <exception cref="SettingsException">An address is invalid or cannot be resolved.</exception>
    public static (ServerAddress Name, IPEndPoint Address, IPEndPoint Listen) ReadListen(GivenSettings given)
    {
        var own = ReadListenOption(given);
        var (option, name) = given.Text(Setting.Advertise) is { Length: > 0 } text
            ? ("--advertise", HostAddress.Parse("--advertise", text, own.Port))
            : ("-l", own);
        if (name.Port != own.Port)
        {
            throw new SettingsException($"--advertise: the port must be that of -l, which is {own.Port}: "
                + "peers derive the node's other ports from it");
        }

        var address = Resolve(option, name);
        if (IsWildcard(address.Address))
        {
            throw new SettingsException($"{option}: '{name}' means all addresses of this machine; "
                + "give the one at which the other nodes reach this node, here or with --advertise");
        }

        if (DescribeLoopback(name, address.Address) is { } notice)
        {
            given.AddNotice(notice);
        }

        return (name, address, name == own ? address : Resolve("-l", own));
    }

    /// <summary>Reads the value of -l.</summary>
    /// <exception cref="SettingsException">The value is not an address.</exception>
    public static ServerAddress ReadListenOption(GivenSettings given) =>
        HostAddress.Parse("-l", given.TextOrDefault(Setting.Listen), NodePorts.DefaultClient);

    /// <summary>
    /// Returns a warning if a host name resolves to a loopback address, as the machine's own name does on Debian; otherwise
    /// null.
    /// </summary>
    internal static string? DescribeLoopback(ServerAddress name, IPAddress address)
    {
        if (!IPAddress.IsLoopback(address)
            || IPAddress.TryParse(name.Host, out _)
            || name.Host.Split('.')[^1].Equals("localhost", StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        return $"'{name.Host}' is {address} here (perhaps in /etc/hosts), so no other machine reaches this node; "
            + "give an address that they reach";
    }

    public static IPEndPoint Resolve(string option, ServerAddress name)
    {
        try
        {
            return name.Resolve();
        }
        catch (SocketException exception)
        {
            var message = $"{option}: the host '{name.Host}' cannot be resolved: {exception.Message}";
            throw new SettingsException(message) { IsTransient = true };
        }
    }

    private static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>Reads the node list as membership register addresses. An empty list bootstraps a cluster.</summary>
    /// <exception cref="SettingsException">An address is invalid, or the list names only this node.</exception>
    public static List<ServerAddress> ReadAttach(GivenSettings given, ServerAddress name, IPEndPoint listen, bool hasBoot)
    {
        var texts = given.GetList(Setting.Peers);
        if (texts is [] && !hasBoot)
        {
            // An empty value usually comes from expanding a variable that is not set.
            given.AddWarning("the list of nodes (-a, DOOZER_ATTACH) is set but empty; "
                + "write the addresses of all nodes, or leave it out to bootstrap a cluster");
        }

        var attach = (texts ?? []).Select(text => HostAddress.Parse("-a", text, NodePorts.DefaultClient)).Distinct().ToList();
        bool IsOwn(ServerAddress address) => address == name || ResolvesTo(address, listen);
        var own = attach.FindIndex(IsOwn);
        if (own >= 0 && (hasBoot || (own == 0 && attach.TrueForAll(IsOwn))))
        {
            // A node that is alone on its list would bootstrap another cluster whenever its disk is replaced.
            throw new SettingsException($"-a: '{attach[own]}' is this node's own address (-l); " + (hasBoot
                ? "with -b give only other nodes, or leave out -a"
                : "give the addresses of all nodes, the same on each, or leave out -a to bootstrap a cluster"));
        }

        return attach.ConvertAll(address => address.Plus("-a", SiloSettings.RegisterOffset));
    }

    /// <summary>Reads the URI of the boot cluster, or null if there is none.</summary>
    /// <exception cref="SettingsException">The URI is invalid.</exception>
    public static DoozerUri? ReadBoot(GivenSettings given, string cluster)
    {
        var text = given.Text(Setting.BootUri);
        if (string.IsNullOrEmpty(text))
        {
            if (text is not null && given.GetList(Setting.Peers) is null)
            {
                given.AddWarning("the boot cluster (-b, DOOZER_BOOT_URI) is set but empty; "
                    + "write its URI, or leave it out to bootstrap a cluster without one");
            }

            return null;
        }

        try
        {
            var uri = DoozerUri.Parse(text);
            if (uri.ClusterName is { } other && other != cluster)
            {
                given.AddWarning($"-b: cn={other} does not name this node's cluster, which is '{cluster}'; "
                    + "name it with -c, and leave out cn=");
            }

            return uri.Addresses.Count > 0
                ? uri
                : throw new SettingsException("-b: the URI has no address; write doozer:?ca=host:port");
        }
        catch (FormatException exception)
        {
            throw new SettingsException($"-b: {exception.Message}");
        }
    }

    private static bool ResolvesTo(ServerAddress address, IPEndPoint listen)
    {
        try
        {
            return address.Resolve().Equals(listen);
        }
        catch (SocketException)
        {
            // A peer's name may resolve only once the peer is up. Until then, this node reports that it is waiting.
            return false;
        }
    }
}
