using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.Embedded;

/// <summary>The role, addresses and credentials that follow from a silo's settings.</summary>
/// <param name="Self">The silo's advertised host and ports.</param>
/// <param name="Advertised">The IP address by which Orleans identifies the silo.</param>
/// <param name="Peers">The storage silos.</param>
/// <param name="DataDirectory">The store's directory, or null for a routing silo.</param>
/// <param name="Identity">The credentials of all ports, or null for none.</param>
internal sealed record SiloPlan(
    SiloAddresses Self, IPAddress Advertised, IReadOnlyList<SiloAddresses> Peers, string? DataDirectory,
    ClusterIdentity? Identity)
{
    private const string DevelopmentDirectory = "doozer-data";

    public bool ReplacesDamaged { get; init; }

    /// <summary>Gets whether no setting names the data directory, which is then usually inside the developer's project.</summary>
    public bool HasDefaultDirectory { get; private init; }

    /// <summary>Gets the warnings that do not affect the startup.</summary>
    public IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <summary>Gets the reasons why the data directory must not get a new cluster.</summary>
    public IReadOnlyList<string> Doubts { get; private init; } = [];

    /// <summary>Gets why the silo must not start, or null. Such a plan only lets the host be built.</summary>
    public OrleansConfigurationException? Refusal { get; private init; }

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
        RequireValidKeys(settings, machine);
        try
        {
            var data = DataLocation.Find(settings, machine);
            return ChooseRole(settings, machine, data?.Directory).AddWarnings(settings, machine, data);
        }
        catch (OrleansConfigurationException exception) when (DescribeDoubts(settings, machine) is { Length: > 0 } doubts)
        {
            // A missing setting may have been misspelled.
            throw new OrleansConfigurationException($"{exception.Message} {doubts}");
        }
    }

    /// <summary>
    /// Creates the plan, or one with a <see cref="Refusal"/>. A tool that only builds the host, such as a code generator, has
    /// neither the deployment's settings nor its machine.
    /// </summary>
    /// <exception cref="OrleansConfigurationException">A key is unknown or malformed.</exception>
    public static SiloPlan CreateOrDefer(SiloSection settings, Machine machine)
    {
        RequireValidKeys(settings, machine);
        try
        {
            return Create(settings, machine);
        }
        catch (OrleansConfigurationException refusal)
        {
            SiloAddresses self = new("127.0.0.1", NodePorts.DefaultClient);
            return new(self, IPAddress.Loopback, [self], DevelopmentDirectory, Identity: null) { Refusal = refusal };
        }
    }

    private static void RequireValidKeys(SiloSection settings, Machine machine)
    {
        if (settings.Reader.FindMistakes().Any(mistake => mistake.IsFatal))
        {
            throw new OrleansConfigurationException($"UseEmbeddedDoozer: {DescribeDoubts(settings, machine)}");
        }
    }

    private static string DescribeDoubts(SiloSection settings, Machine machine) =>
        string.Join(' ', DoubtfulSettings.Find(settings, machine.Variables).Select(doubt => doubt.Sentence));

    private SiloPlan AddWarnings(SiloSection settings, Machine machine, DataLocation? data)
    {
        List<string> warnings = [];
        List<string> doubts = [.. machine.DescribeUnmounted(DataDirectory).Select(problem => $"{problem}.")];
        if (DataDirectory is not null && settings.Peers.Find(peer => NamesSeveralReplicas(peer, machine)) is { } shared)
        {
            doubts.Add(
                $"{settings.PathOf(Setting.Peers)} has the name '{shared.Host}', which resolves to this machine and to "
                + "another one, so each replica would create its own store. List a separate name for each storage silo.");
        }

        if (DataDirectory is not null && FindMisplacedData(DataDirectory, machine) is { } found)
        {
            doubts.Add(
                $"{settings.PathOf(Setting.DataDirectory)} is {DataDirectory}, which has no data, but {found} has. Set "
                + "it to that path, or move the data while the silo is stopped. For a new store, choose a directory elsewhere.");
        }

        if (data?.Warning is { } warning)
        {
            var list = data.IsDoubtful ? doubts : warnings;
            list.Add(warning);
        }

        var source = settings.Secret is null ? "DOOZER_SECRET" : settings.PathOf(Setting.Secret);
        if (SettingText.DescribeQuotedSecret(source, settings.Secret ?? machine.Credentials.Secret) is { } notice)
        {
            warnings.Add($"{notice}.");
        }

        if (settings.Secret is null && NodeCredentials.LacksCertificate(machine.Credentials))
        {
            warnings.Add(EmbeddedSettings.MissingCertificate);
        }

        return this with { Warnings = warnings, Doubts = doubts };
    }

    // 'mv doozer-data /data' leaves the data one level too deep if /data exists, as the mount point of a volume does.
    private static string? FindMisplacedData(string directory, Machine machine)
    {
        if (machine.HasJournal(directory))
        {
            return null;
        }

        string?[] neighbors =
            [Path.Combine(directory, DevelopmentDirectory), Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(directory))];
        return Array.Find(neighbors, neighbor => neighbor is not null && machine.HasJournal(neighbor));
    }

    private bool NamesSeveralReplicas(SiloAddresses peer, Machine machine)
    {
        var addresses = AddressesOf(peer, machine).Where(address => address.AddressFamily == Advertised.AddressFamily).ToList();
        return addresses.Contains(Advertised)
            && addresses.Exists(address => !address.Equals(Advertised) && !machine.IsLocal(address));
    }

    private static SiloPlan ChooseRole(SiloSection settings, Machine machine, string? directory)
    {
        var peers = settings.Peers;
        var isLocal = peers.TrueForAll(peer => peer.IsLoopback);
        var self = settings.Address ?? new(isLocal ? "127.0.0.1" : machine.HostName, NodePorts.DefaultClient);
        var advertised = ChooseAddress(self, settings, machine);
        var credentials = ChooseCredentials(advertised, settings, machine);
        if (peers.Count == 0)
        {
            // A routing silo that lacks its peers must not accept writes in a store of its own.
            if (directory is null && !IPAddress.IsLoopback(advertised))
            {
                throw settings.Invalid(Setting.Peers,
                    "is not set, so this silo would create its own store. List the storage silos. To run alone, set "
                        + "DataDirectory to a directory on a persistent disk.");
            }

            if (directory is null && machine.DeployedEnvironment is { } environment && !settings.Temporary)
            {
                throw settings.Invalid(Setting.DataDirectory, DescribeMissingStore(settings, machine, environment));
            }

            return new(self, advertised, [self], directory ?? DevelopmentDirectory, credentials)
            {
                HasDefaultDirectory = directory is null,
            };
        }

        if (peers.Find(peer => peer.IsLoopback != IPAddress.IsLoopback(advertised)) is { } unreachable)
        {
            throw settings.Invalid(Setting.Address,
                $"{self} is at {advertised}, and the peer {unreachable} cannot share a cluster with it, because only one of them "
                    + "is on loopback. Use IP addresses that all silos can reach.");
        }

        if (directory is null && peers.Find(peer => IsSameSilo(peer, self, machine)) is { } own)
        {
            throw settings.Invalid(Setting.DataDirectory,
                $"is not set, but this silo is the peer {own}, and the peers store the data. Set it to a directory on a "
                    + "persistent disk. For a routing silo, set an Address that is not among the Peers.");
        }

        return new(self, advertised, peers, directory, credentials);
    }

    private static string DescribeMissingStore(SiloSection settings, Machine machine, string environment)
    {
        var directory = Path.GetFullPath(DevelopmentDirectory, machine.WorkingDirectory);
        var existing = machine.HasJournal(directory)
            ? $" The existing data is in {directory}: set DataDirectory to that path, or move it while the silo is stopped."
            : "";
        var development = machine.Variables["DOTNET_ENVIRONMENT"] == Environments.Development
            ? "This host ignores DOTNET_ENVIRONMENT; to select Development, create it with Host.CreateDefaultBuilder(args)."
            : "On a developer's machine, set DOTNET_ENVIRONMENT to Development instead.";
        return $"is not set, so in the environment {environment}, each replica and each deployment would start with its own "
            + $"empty store. Set the variable {settings.VariableOf(nameof(settings.DataDirectory))} to a directory on a "
            + $"persistent disk, outside the application's directory.{existing} If more than one replica runs, also set "
            + $"{settings.VariableOf(nameof(settings.Peers))} to the addresses of all of them, or they share neither locks nor "
            + $"state. {development} If the data may be lost, as in a test, set "
            + $"{settings.PathOf(Setting.Temporary)} to true.";
    }

    private static IPAddress ChooseAddress(SiloAddresses self, SiloSection settings, Machine machine)
    {
        var resolved = AddressesOf(self, machine).Where(address => !address.IsIPv6LinkLocal).ToList();
        if (resolved.Count == 0)
        {
            throw settings.Invalid(
                Setting.Address, $"'{self.Host}' cannot be resolved. Set it to this machine's name or IP address.");
        }

        // The machine's name often resolves to a loopback address as well. Unlike in doozerd, a translated IPv4 address beats a
        // local IPv6 one, because released silos advertise it.
        var preferred = resolved
            .GroupBy(address => (IPAddress.IsLoopback(address), address.AddressFamily != AddressFamily.InterNetwork))
            .MinBy(group => group.Key)!;
        return AddressChoice.Choose(preferred, machine.IsLocal);
    }

    private static ClusterIdentity? ChooseCredentials(IPAddress advertised, SiloSection settings, Machine machine)
    {
        var credentials = settings.Secret is { } secret ? new() { Secret = secret } : NodeCredentials.Select(machine.Credentials);
        if (NodeCredentials.LacksCertificate(credentials) && !IPAddress.IsLoopback(advertised))
        {
            throw new OrleansConfigurationException($"UseEmbeddedDoozer: {EmbeddedSettings.MissingCertificate}");
        }

        var identity = Open(credentials);
        if (NodeCredentials.IsExposed(identity, advertised))
        {
            throw settings.Invalid(Setting.Secret,
                $"is not set, so any machine that reaches {advertised} could read and change all data. Set it, or DOOZER_SECRET, "
                    + "to the same value on all silos; 'doozer secret' or 'openssl rand -hex 32' generates one.");
        }

        return identity;
    }

    private static ClusterIdentity? Open(IdentitySettings credentials)
    {
        try
        {
            return credentials.Open();
        }
        catch (FormatException exception)
        {
            throw new OrleansConfigurationException($"UseEmbeddedDoozer: {exception.Message}.", exception);
        }
    }

    private static bool IsSameSilo(SiloAddresses peer, SiloAddresses self, Machine machine) =>
        peer.Port == self.Port && AddressesOf(peer, machine).Intersect(AddressesOf(self, machine)).Any();

    private static IPAddress[] AddressesOf(SiloAddresses silo, Machine machine) =>
        silo.Literal is { } address ? [address] : machine.Resolve(silo.Host);
}
