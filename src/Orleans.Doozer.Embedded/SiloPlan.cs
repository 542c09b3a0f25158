using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Embedded;

/// <summary>The role, addresses and credentials that follow from a silo's settings.</summary>
/// <param name="Self">The silo's advertised host and ports.</param>
/// <param name="Advertised">The IP address by which Orleans identifies the silo.</param>
/// <param name="Peers">The storage silos.</param>
/// <param name="DataDirectory">The store's directory, or null for a routing silo.</param>
/// <param name="Credentials">The credentials of all ports.</param>
internal sealed record SiloPlan(
    SiloAddresses Self, IPAddress Advertised, IReadOnlyList<SiloAddresses> Peers, string? DataDirectory,
    IdentitySettings Credentials)
{
    private const string DevelopmentDirectory = "doozer-data";

    /// <summary>Gets the address of all listeners. A name may lead to any interface, or to a translated address.</summary>
    public IPAddress Listen
    {
        get
        {
            if (Self.Literal is not null || IPAddress.IsLoopback(Advertised))
            {
                return Advertised;
            }

            return Advertised.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any;
        }
    }

    /// <exception cref="OrleansConfigurationException">The settings are invalid or unsafe.</exception>
    public static SiloPlan Create(SiloSection settings, Machine machine)
    {
        settings.RequireKnownKeys();
        var peers = settings.Peers;
        var isLocal = peers.TrueForAll(peer => peer.IsLoopback);
        var self = settings.Address ?? new(isLocal ? "127.0.0.1" : machine.HostName, SiloAddresses.DefaultPort);
        var advertised = ChooseAddress(self, settings, machine);
        var credentials = ChooseCredentials(advertised, settings, machine);
        if (peers.Count == 0)
        {
            // A routing silo that lacks its peers must not accept writes in a store of its own.
            if (settings.DataDirectory is null && !IPAddress.IsLoopback(advertised))
            {
                throw settings.Invalid(
                    nameof(settings.Peers),
                    "is not set, so this silo would create its own store. List the storage silos. To run alone, set "
                        + "DataDirectory to a directory on a persistent disk.");
            }

            return new(self, advertised, [self], settings.DataDirectory ?? DevelopmentDirectory, credentials);
        }

        if (peers.Find(peer => peer.IsLoopback != IPAddress.IsLoopback(advertised)) is { } unreachable)
        {
            throw settings.Invalid(
                nameof(settings.Address),
                $"{self} is at {advertised}, and the peer {unreachable} cannot share a cluster with it, because only one of them "
                    + "is on loopback. Use IP addresses that all silos can reach.");
        }

        if (settings.DataDirectory is null && peers.Find(peer => IsSameSilo(peer, self, machine)) is { } own)
        {
            throw settings.Invalid(
                nameof(settings.DataDirectory),
                $"is not set, but this silo is the peer {own}, and the peers store the data. Set it to a directory on a "
                    + "persistent disk. For a routing silo, set an Address that is not among the Peers.");
        }

        return new(self, advertised, peers, settings.DataDirectory, credentials);
    }

    private static IPAddress ChooseAddress(SiloAddresses self, SiloSection settings, Machine machine) =>
        AddressesOf(self, machine)
            .Where(address => !address.IsIPv6LinkLocal)
            .OrderBy(IPAddress.IsLoopback)
            .ThenBy(address => address.AddressFamily != AddressFamily.InterNetwork)
            .FirstOrDefault()
        ?? throw settings.Invalid(
            nameof(settings.Address), $"'{self.Host}' cannot be resolved. Set it to this machine's name or IP address.");

    private static IdentitySettings ChooseCredentials(IPAddress advertised, SiloSection settings, Machine machine)
    {
        if (settings.Secret is { } secret)
        {
            return new() { Secret = secret };
        }

        // A token in the environment belongs to a client of the application. A certificate without a CA authenticates no peer.
        var credentials = machine.Credentials with { Token = null, TokenFile = null };
        var authenticates = credentials is { Secret: not null } or { SecretFile: not null }
            or { Authority: not null, Certificate: not null };
        if (!authenticates && !IPAddress.IsLoopback(advertised))
        {
            throw settings.Invalid(
                nameof(settings.Secret),
                $"is not set, so any machine that reaches {advertised} could read and change all data. Set it, or DOOZER_SECRET, "
                    + "to the same value on all silos; 'doozer secret' or 'openssl rand -hex 32' generates one.");
        }

        return credentials;
    }

    private static bool IsSameSilo(SiloAddresses peer, SiloAddresses self, Machine machine) =>
        peer.Port == self.Port && AddressesOf(peer, machine).Intersect(AddressesOf(self, machine)).Any();

    private static IPAddress[] AddressesOf(SiloAddresses silo, Machine machine) =>
        silo.Literal is { } address ? [address] : machine.Resolve(silo.Host);
}
