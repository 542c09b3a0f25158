using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Silo;

/// <summary>
/// The options of doozerd. Each can also come from a DOOZER_* variable or the "Doozer" section of appsettings.json; the command
/// line takes precedence. The original Doozer's single-dash spellings also work. A new option needs a group in
/// <see cref="SiloHelp"/>.
/// </summary>
internal static class SiloCommandLine
{
    private static readonly Option<string> Cluster = new("-c", "--cluster")
    {
        Description = "Name of the cluster. Use the same name on all its nodes. [DOOZER_CLUSTER, default local]",
        HelpName = "name",
    };

    private static readonly Option<string> Data = new("-d", "--data")
    {
        Description = "Data directory of this node. Never copy it, and never let two nodes use the same one. "
            + "[DOOZER_DATA, default ./doozerd-PORT]",
        HelpName = "directory",
    };

    private static readonly Option<bool> Memory = new("--memory")
    {
        Description = "Keep no data on disk. When the node stops, its data is lost; it starts as a new node. [DOOZER_MEMORY]",
    };

    private static readonly Option<bool> Temporary = new("--temporary")
    {
        Description = "The data may be lost, as in a test. Otherwise, a node that other machines can reach creates no data in "
            + "tmpfs, a container's own file system or an emptyDir. [DOOZER_TEMPORARY]",
    };

    private static readonly Option<bool> ReplaceDamaged = new("--replace-damaged")
    {
        Description = "If the journal is damaged and the other nodes have a quorum, move it aside and join as a new node. "
            + "[DOOZER_REPLACE_DAMAGED]",
    };

    private static readonly Option<string[]> Stores = new("--stores")
    {
        Description = "Names of the stores, separated by commas. Each has its own log, voters and leader. The list must include "
            + "'default'. Use the same list on all nodes. [DOOZER_STORES, default: only that store]",
        HelpName = "names",
    };

    private static readonly Option<string> History = new("--history", "--hist", "-hist")
    {
        Description = "How many past revisions clients can read and watch; they take at most 256 MiB. "
            + "[DOOZER_HISTORY, default 100000]",
        HelpName = "revisions",
    };

    private static readonly Option<string> Pulse = new("--pulse", "-pulse")
    {
        Description = "Writes the node's progress to /ctl/node/ID/applied every so many seconds, which takes a revision each "
            + "time. [DOOZER_PULSE, default 0: never]",
        HelpName = "seconds",
    };

    private static readonly Option<string> Timeout = new("--timeout", "-timeout")
    {
        Description = "How long a voter may be unresponsive before another node replaces it; 0 means never. "
            + "Use the same value on all nodes. [DOOZER_TIMEOUT, default 60]",
        HelpName = "seconds",
    };

    private static readonly Option<string> ElectionTimeout = new("--election-timeout")
    {
        Description = "How long the leader may be silent before the voters elect another. Allow at least three round trips "
            + "between the nodes, and use the same value on all of them. [DOOZER_ELECTION_TIMEOUT, default 300]",
        HelpName = "milliseconds",
    };

    private static readonly Option<string> Voters = new("--voters")
    {
        Description = "Maximum number of voters, an odd number. Other nodes are non-voting replicas. With 0, only "
            + "'doozer members' changes the voters. Use the same value on all nodes. [DOOZER_VOTERS, default 3]",
        HelpName = "count",
    };

    private static readonly Option<string> Zone = new("--zone")
    {
        Description = "The rack or data center of this node. The cluster spreads its votes over different zones. [DOOZER_ZONE]",
        HelpName = "name",
    };

    private static readonly Option<string> Fill = new("--fill", "-fill")
    {
        Description = "Has no effect. It is accepted so that start scripts of the original Doozer work.",
        HelpName = "seconds",
    };

    private static readonly Option<string> SiloPort = new("--silo-port")
    {
        Description = $"Port for the other nodes. [DOOZER_SILO_PORT, default: port of -l + {NodePorts.SiloOffset}]",
        HelpName = "port",
    };

    private static readonly Option<string> GatewayPort = new("--gateway-port")
    {
        Description = $"Port for Orleans clients. [DOOZER_GATEWAY_PORT, default: port of -l + {NodePorts.GatewayOffset}]",
        HelpName = "port",
    };

    private static readonly Option<bool> Version = new("-v", "--version")
    {
        Description = "Print the version and exit.",
    };

    public static RootCommand Create()
    {
        var command = new RootCommand(
            "Runs a node of a Doozer cluster: a replicated key-value store for locks, configuration and leader election.\n\n"
            + "DOOZER_SECRET enables authentication and TLS: nodes and clients need the same secret. "
            + "Generate one with 'doozer secret'.\n"
            + "DOOZER_RWSECRET and DOOZER_ROSECRET add a read-write and a read-only password for Doozer clients and the web UI.\n"
            + "A duration may have units, as in 500ms or 1m30s.\n"
            + "Exit codes: 0 after a clean stop; 1 for wrong options or settings; "
            + "2 when the disk failed or an internal safety check failed.");
        command.Options.Remove(command.Options.OfType<VersionOption>().Single());
        command.Options.OfType<HelpOption>().Single().Action = new SiloHelp();

        Option[] all =
        [
            AddressCommandLine.Listen, AddressCommandLine.Advertise, WebCommandLine.Web, AddressCommandLine.Attach,
            AddressCommandLine.Boot, Cluster, Data, .. RecoveryCommandLine.All, Memory, History, Pulse, Voters, Timeout, Zone,
            Stores, ElectionTimeout, Fill, .. SecurityCommandLine.All, SiloPort, GatewayPort, AddressCommandLine.DynamicPorts,
            WebCommandLine.Remote, WebCommandLine.Host, ReplaceDamaged, Temporary, Version,
        ];
        foreach (var option in all)
        {
            command.Options.Add(option);
            option.Recursive = option != Version && !RecoveryCommandLine.All.Contains(option);
        }

        // Without an action of its own, the root command would require a subcommand.
        command.SetAction(_ => 0);
        foreach (var subcommand in RecoveryCommandLine.CreateCommands())
        {
            command.Subcommands.Add(subcommand);
        }

        return command;
    }

    public static bool WantsVersion(ParseResult result) => result.GetValue(Version);

    /// <summary>Reads the settings and validates everything that can be checked before the node starts.</summary>
    /// <exception cref="SettingsException">A setting is invalid. The message states the remedy.</exception>
    public static SiloSettings Read(ParseResult result, ExternalSettings external)
    {
        var given = new GivenSettings(result, external);
        try
        {
            return Read(result, given) with { FatalWarnings = external.FatalWarnings };
        }
        catch (SettingsException exception) when (given.Warnings.Count > 0)
        {
            // A missing setting may have been misspelled, so the warnings are included.
            var message = $"{exception.Message}; {string.Join("; ", given.Warnings)}";
            throw new SettingsException(message) { IsTransient = exception.IsTransient };
        }
    }

    private static SiloSettings Read(ParseResult result, GivenSettings given)
    {
        if (result.GetValue(Fill) is not null)
        {
            given.AddNotice("--fill has no effect; you can leave it out");
        }

        var (name, address, listen) = AddressCommandLine.ReadListen(given);
        var cluster = given.Text(Cluster, Setting.Cluster) ?? "local";
        var boot = AddressCommandLine.ReadBoot(given, cluster);
        var identity = SecurityCommandLine.ReadIdentity(given);
        var data = ReadData(given);
        foreach (var folder in new[] { AppContext.BaseDirectory, data }.OfType<string>())
        {
            if (SiloConfiguration.FindOverlooked(folder, Environment.CurrentDirectory) is { } overlooked)
            {
                given.AddWarning(overlooked);
            }
        }

        var settings = new SiloSettings(
            listen,
            name,
            AddressCommandLine.ReadAttach(given, name, address, boot is not null),
            boot,
            ReadHistory(given.Text(History, Setting.History) ?? "100000"),
            ReadSeconds("--pulse", given.Text(Pulse, Setting.Pulse) ?? "0"),
            ReadVoters(given.Text(Voters, Setting.Voters) ?? "3"),
            ReadTimeout(given.Text(Timeout, Setting.Timeout) ?? "60"),
            given.Text(Zone, Setting.Zone),
            ReadPort(given, SiloPort, Setting.SiloPort, listen.Port + NodePorts.SiloOffset),
            ReadPort(given, GatewayPort, Setting.GatewayPort, listen.Port + NodePorts.GatewayOffset),
            name.Plus("-l", SiloSettings.RegisterOffset).Port,
            given.Notices)
        {
            Address = address.Address,
            ClusterName = cluster,
            DataDirectory = data,
            IsTemporary = given.Flag(Temporary, Setting.Temporary),
            Identity = SecurityCommandLine.RequireProtection(given, identity, name, listen),
            OrleansIdentity = identity is { AsksOthers: true } ? identity : null,
            Web = WebCommandLine.Read(given, name.Host),
            ReadWriteSecret = given.Text(Setting.Rwsecret),
            ReadOnlySecret = given.Text(Setting.Rosecret),
            AcceptsInsecure = SecurityCommandLine.AcceptsInsecure(given),
            HasDynamicPorts = given.Flag(AddressCommandLine.DynamicPorts, Setting.DynamicPorts),
            ReplacesDamaged = given.Flag(ReplaceDamaged, Setting.ReplaceDamaged),
            Stores = ReadStores(given.GetList(Stores, Setting.Stores) ?? [DoozerOptions.DefaultStore]),
            Times = ReadTimes(given.Text(ElectionTimeout, Setting.ElectionTimeout)),
            Warnings = [.. given.Warnings, .. DiskWarnings.OfUnmounted(data)],
        };
        return RecoveryCommandLine.Read(result, settings).Validate();
    }

    /// <summary>Reads only the data directory, because the host names of a superseded cluster may no longer resolve.</summary>
    public static string? ReadData(ParseResult result, ExternalSettings external) => ReadData(new GivenSettings(result, external));

    private static string? ReadData(GivenSettings given)
    {
        var data = given.Text(Data, Setting.Data);
        if (given.Flag(Memory, Setting.Memory))
        {
            return data is null
                ? null
                : throw new SettingsException("-d and --memory cannot be used together; leave out one of them");
        }

        return data is ""
            ? throw new SettingsException("-d: the name of the directory is empty")
            : data ?? $"doozerd-{AddressCommandLine.ReadListenOption(given).Port}";
    }

    private static string[] ReadStores(IReadOnlyList<string> names)
    {
        if (!names.Contains(DoozerOptions.DefaultStore))
        {
            throw new SettingsException("--stores: the list lacks 'default', which every cluster has; "
                + "add it, as in --stores default,state");
        }

        return [.. names.Prepend(DoozerOptions.DefaultStore).Distinct()];
    }

    private static int ReadHistory(string text)
    {
        var isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var history);
        return isNumber && history is >= 1 and <= 100_000_000
            ? history
            : throw new SettingsException($"--history: '{text}' is not a number from 1 to 100000000");
    }

    private static TimeSpan ReadSeconds(string option, string text) =>
        GoDuration.TryParse(text, "s", out var duration) && duration >= TimeSpan.Zero && duration <= TimeSpan.FromDays(1)
            ? duration
            : throw new SettingsException(
                $"{option}: '{text}' is not a number of seconds from 0 to 86400, or such a duration with units, like 1m30s");

    private static int ReadVoters(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var voters)
        && voters <= 31 && (voters == 0 || voters % 2 == 1)
            ? voters
            : throw new SettingsException($"--voters: '{text}' is not valid; "
                + "give an odd number up to 31, or 0 to manage the voters yourself");

    private static TimeSpan ReadTimeout(string text)
    {
        var timeout = ReadSeconds("--timeout", text);
        return timeout == TimeSpan.Zero || timeout >= TimeSpan.FromSeconds(1)
            ? timeout
            : throw new SettingsException($"--timeout: '{text}' is too short; give at least 1 second, or 0 to disable it");
    }

    private static ConsensusTimes ReadTimes(string? text)
    {
        if (text is null)
        {
            return new();
        }

        // A longer election would outlast the requests that wait for it.
        return GoDuration.TryParse(text, "ms", out var timeout) && timeout.TotalMilliseconds is >= 100 and <= 2_000
            ? ConsensusTimes.ForElectionTimeout((int)timeout.TotalMilliseconds)
            : throw new SettingsException($"--election-timeout: '{text}' is not a number of milliseconds from 100 to 2000, "
                + "or such a duration with units, like 1s");
    }

    private static int ReadPort(GivenSettings given, Option<string> option, Setting setting, int derived)
    {
        var text = given.Text(option, setting);
        if (text is not null && SimilarNames.IsServiceAddress(text))
        {
            given.AddNotice($"{setting.Variable()}={text} is ignored: Kubernetes sets it for a service with this name; "
                + $"use {option.Name} to choose the port");
            text = null;
        }

        if (text is null)
        {
            return derived <= 65535
                ? derived
                : throw new SettingsException(
                    $"{option.Name}: the default port {derived} is beyond 65535; "
                    + $"choose a lower port for -l, or set {option.Name}");
        }

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is >= 1 and <= 65535
            ? port
            : throw new SettingsException($"{option.Name}: '{text}' is not a port from 1 to 65535");
    }
}
