using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Silo;

/// <summary>The options for the addresses of this node and its peers.</summary>
internal static class AddressCommandLine
{
    public static readonly Option<string> Listen = new("-l", "--listen")
    {
        Description = "Listen address for Doozer clients. Peers identify this node by it. "
            + "[DOOZER_LISTEN, default 127.0.0.1:8046]",
        HelpName = "host:port",
    };

    public static readonly Option<string> Advertise = new("--advertise")
    {
        Description = "Address at which peers and clients reach this node, if it differs from -l (NAT, or -l 0.0.0.0). "
            + "The port must match -l. [DOOZER_ADVERTISE]",
        HelpName = "host",
    };

    public static readonly Option<string[]> Attach = new("-a", "--attach")
    {
        Description = "Addresses (-l) of the nodes of the cluster, separated by commas. Give all nodes the same list, their own "
            + "address included: the first one bootstraps the cluster when none of them has one, and a node that lost its disk "
            + "joins again. A node that is not on its list only joins. "
            + "Without -a, a node with an empty data directory bootstraps a new cluster. [DOOZER_ATTACH]",
        HelpName = "host:port",
    };

    public static readonly Option<string> Boot = new("-b", "--boot")
    {
        Description = "Another Doozer cluster, in which the nodes of this one find each other by the cluster's name (-c). "
            + "The first node with a new name bootstraps the cluster, the others join it. "
            + "If -a is given too, the node joins at -a. [DOOZER_BOOT_URI]",
        HelpName = "uri",
    };

    public static readonly Option<bool> DynamicPorts = new("--dynamic-ports")
    {
        Description = "For a launcher that reassigns addresses among clusters, as Aspire does. The node then ignores a cluster "
            + "that is not on its -a list, even if that cluster had a member at this address. The list must name all nodes. "
            + "[DOOZER_DYNAMIC_PORTS]",
    };

    /// <summary>Reads the advertised address, both as written and resolved, and the listen address.</summary>
    /// <exception cref="SettingsException">An address is invalid or cannot be resolved.</exception>
    public static (ServerAddress Name, IPEndPoint Address, IPEndPoint Listen) ReadListen(GivenSettings given)
    {
        var own = ReadListenOption(given);
        var (option, name) = given.Text(Advertise, Setting.Advertise) is { Length: > 0 } text
            ? (Advertise.Name, HostAddress.Parse(Advertise.Name, text, own.Port))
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
        HostAddress.Parse("-l", given.Text(Listen, Setting.Listen) ?? "127.0.0.1", NodePorts.DefaultClient);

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
        var texts = given.GetList(Attach, Setting.Attach);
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
        var text = given.Text(Boot, Setting.BootUri);
        if (string.IsNullOrEmpty(text))
        {
            if (text is not null && given.GetList(Attach, Setting.Attach) is null)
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
