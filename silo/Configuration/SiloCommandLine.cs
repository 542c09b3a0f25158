using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Silo;

/// <summary>
/// Reads doozerd's settings from all sources. Its options are those of <see cref="Setting"/> and
/// <see cref="RecoveryCommandLine"/>, and each needs a group in <see cref="SiloHelp"/>.
/// </summary>
internal static class SiloCommandLine
{
    private static readonly Option<string> Fill = new("--fill", "-fill")
    {
        Description = "Has no effect. It is accepted so that start scripts of the original Doozer work.",
        HelpName = "seconds",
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

        foreach (var option in SettingOptions.All.Concat([Fill, Version, .. RecoveryCommandLine.All]))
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
        var cluster = given.TextOrDefault(Setting.Cluster);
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
            ReadHistory(given.TextOrDefault(Setting.History)),
            ReadSeconds("--pulse", given.TextOrDefault(Setting.Pulse)),
            ReadVoters(given.TextOrDefault(Setting.Voters)),
            ReadTimeout(given.TextOrDefault(Setting.Timeout)),
            given.Text(Setting.Zone),
            ReadPort(given, Setting.SiloPort, listen.Port + NodePorts.SiloOffset),
            ReadPort(given, Setting.GatewayPort, listen.Port + NodePorts.GatewayOffset),
            name.Plus("-l", SiloSettings.RegisterOffset).Port,
            given.Notices)
        {
            Address = address.Address,
            ClusterName = cluster,
            DataDirectory = data,
            IsTemporary = given.Flag(Setting.Temporary),
            Identity = identity,
            OrleansIdentity = identity is { AsksOthers: true } ? identity : null,
            Web = WebCommandLine.Read(given, name.Host),
            ReadWriteSecret = given.Text(Setting.ReadWriteSecret),
            ReadOnlySecret = given.Text(Setting.ReadOnlySecret),
            AcceptsInsecure = given.Flag(Setting.Insecure),
            HasDynamicPorts = given.Flag(Setting.DynamicPorts),
            ReplacesDamaged = given.Flag(Setting.ReplaceDamaged),
            Stores = ReadStores(given.GetList(Setting.Stores) ?? [DoozerOptions.DefaultStore]),
            Times = ReadTimes(given.TextOrDefault(Setting.ElectionTimeout)),
            Warnings = [.. given.Warnings, .. DiskWarnings.OfUnmounted(data)],
        };
        if (settings is { IsInsecure: true, AcceptsInsecure: false })
        {
            throw new SettingsException(
                $"-l {name} lets other machines connect, without authentication: set DOOZER_SECRET on all nodes and clients "
                + "('doozer secret' generates one), or pass --insecure on a trusted network");
        }

        return RecoveryCommandLine.Read(result, settings).Validate();
    }

    /// <summary>Reads only the data directory, because the host names of a superseded cluster may no longer resolve.</summary>
    public static string? ReadData(ParseResult result, ExternalSettings external) =>
        ReadData(new GivenSettings(result, external));

    private static string? ReadData(GivenSettings given)
    {
        var data = given.Text(Setting.DataDirectory);
        if (given.Flag(Setting.Memory))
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

    private static ConsensusTimes ReadTimes(string text)
    {
        // A longer election would outlast the requests that wait for it.
        return GoDuration.TryParse(text, "ms", out var timeout) && timeout.TotalMilliseconds is >= 100 and <= 2_000
            ? ConsensusTimes.ForElectionTimeout((int)timeout.TotalMilliseconds)
            : throw new SettingsException($"--election-timeout: '{text}' is not a number of milliseconds from 100 to 2000, "
                + "or such a duration with units, like 1s");
    }

    private static int ReadPort(GivenSettings given, Setting setting, int derived)
    {
        var text = given.Text(setting);
        if (text is not null && SimilarNames.IsServiceAddress(text))
        {
            given.AddNotice($"{setting.Variable}={text} is ignored: Kubernetes sets it for a service with this name; "
                + $"use {setting.Option} to choose the port");
            text = null;
        }

        if (text is null)
        {
            return derived <= 65535
                ? derived
                : throw new SettingsException(
                    $"{setting.Option}: the default port {derived} is beyond 65535; "
                    + $"choose a lower port for -l, or set {setting.Option}");
        }

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is >= 1 and <= 65535
            ? port
            : throw new SettingsException($"{setting.Option}: '{text}' is not a port from 1 to 65535");
    }
}
