using System.CommandLine;
using Orleans.Doozer.Clustering;

namespace Doozer.Silo;

/// <summary>The commands and options for a cluster that lost its data.</summary>
internal static class RecoveryCommandLine
{
    public const string DefaultSection = "Orleans:Doozer";

    public static readonly Option<string> SettingsFile = new("--settings")
    {
        Description = "Act on the directory of a stopped silo of UseEmbeddedDoozer, which has this appsettings.json. Without a "
            + "command, serve that directory. As in the application, "
            + "appsettings.ENVIRONMENT.json and variables such as Orleans__Doozer__Peers override the file. "
            + "An environment's file is read with the appsettings.json beside it.",
        HelpName = "file",
    };

    public static readonly Option<string> Section = new("--section")
    {
        Description = "The configuration section of UseEmbeddedDoozer. Without --settings, only the silo's variables are read. "
            + $"[default: {DefaultSection}]",
        HelpName = "name",
    };

    private const string RestoreCommand = "restore";
    private const string RecoverCommand = "recover";
    private const string DumpCommand = "dump";
    private const string VerifyCommand = "verify";
    private const string DeleteCopyCommand = "delete-damaged-copy";
    private const string Usage = "For doozerd, give the node's usual options. For UseEmbeddedDoozer, give the silo's variables, "
        + "its --settings, or both. For another embedded silo, give -d, and either --silo and --silos, or --external-membership. "
        + "Afterward, start the node normally.";

    private static readonly Option<string> Yes = new("--yes")
    {
        Description = "Confirm a recovery without a prompt. The value is this node's id, which the recovery prints.",
        HelpName = "node",
    };

    private static readonly Option<string[]> Survivor = new("--survivor")
    {
        Description = "A copy of another stopped survivor's data directory, whose writes are kept too. "
            + "Repeat it for each one.",
        HelpName = "directory",
    };

    private static readonly Option<bool> Dump = new("--dump")
    {
        Description = "Print the files of a stopped or fenced node in the format of 'doozer dump', and exit.",
    };

    private static readonly Option<string> Store = new("--store")
    {
        Description = "The store to dump, if the directory or the backup has several. [default: default]",
        HelpName = "name",
    };

    private static readonly Option<bool> IntactPrefix = new("--intact-prefix")
    {
        Description = "With --dump or 'doozerd recover': accept damaged journals. Each store loses its writes from the first "
            + "one that no directory can supply.",
    };

    private static readonly Argument<string> Backup = new("file") { Description = "The backup." };

    private static readonly Argument<string> Selection = new("glob")
    {
        Description = "The files to print: a glob such as '/config/**', or a grain's ID such as cart/k7. [default: all]",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<string> Silo = new("--silo")
    {
        Description = "For an embedded silo: its own address in the list of UseDoozerClustering.",
        HelpName = "host:port",
    };

    private static readonly Option<string> Silos = new("--silos")
    {
        Description = "For an embedded silo: the whole list of UseDoozerClustering, separated by commas.",
        HelpName = "addresses",
    };

    private static readonly Option<string> MembershipData = new("--membership-data")
    {
        Description = "For an embedded silo: the directory of UseDoozerClustering, unless that is null.",
        HelpName = "directory",
    };

    private static readonly Option<bool> ExternalMembership = new("--external-membership")
    {
        Description = "For an embedded silo that does not use UseDoozerClustering. Stop all silos and empty the membership "
            + "table first.",
    };

    private static readonly Option<bool> AllStopped = new("--all-stopped")
    {
        Description = "Confirm without a prompt that all nodes are stopped, where there is no list of nodes to check.",
    };

    private static readonly Option<string[]> DiscardStore = new("--discard-store")
    {
        Description = "Delete the copy although the node has not caught up in this store, such as one that it no longer hosts. "
            + "Repeat it for each one.",
        HelpName = "name",
    };

    public static IEnumerable<Option> All => [SettingsFile, Section, Dump, Store, IntactPrefix];

    public static IEnumerable<Command> CreateCommands() =>
    [
        new(RestoreCommand, $"Fill an empty data directory with all stores of a backup ('doozer backup'), and exit. {Usage}")
        {
            Backup, SettingsFile, Section, Silo, Silos, MembershipData, ExternalMembership, AllStopped,
        },
        new(RecoverCommand, "After the permanent loss of a majority, create a new cluster from all stores of a stopped node, "
            + $"and exit. It first shows what is kept and what may be missing, and asks for confirmation. {Usage}")
        {
            Yes, Survivor, IntactPrefix, SettingsFile, Section, Silo, Silos, MembershipData, ExternalMembership,
        },
        new(DumpCommand, "Print the files of a backup in the format that 'doozer load' reads, without /ctl and ephemeral files. "
            + "It needs no cluster, writes nothing, and uses no option except --store.")
        {
            Backup, Selection, Store,
        },
        new(VerifyCommand, "Read a whole backup, and print the revision and the number of files of each store, but no data. "
            + "It needs no cluster, and writes nothing.")
        {
            Backup,
        },
        new(DeleteCopyCommand, "Delete the old journal that a self-replacement left in the data directory (-d). The node may be "
            + "running, and must have caught up with that journal. Wait until 'doozer status' shows all voters healthy.")
        {
            DiscardStore,
        },
    ];

    public static bool IsOffline(ParseResult result) => result.CommandResult.Command is not RootCommand;

    /// <summary>Determines whether the command line asks for the settings of an embedded silo.</summary>
    public static bool NamesSilo(ParseResult result) => (result.GetValue(SettingsFile) ?? result.GetValue(Section)) is not null;

    /// <summary>Finds an option of the root command by its name.</summary>
    public static Option FindOption(ParseResult result, string name) =>
        result.RootCommandResult.Command.Options.Single(option => option.Name == name);

    public static bool IsGiven(ParseResult result, string option) =>
        result.GetResult(FindOption(result, option)) is { Implicit: false };

    /// <summary>Determines whether the command is <c>restore</c> or <c>recover</c>.</summary>
    public static bool PreparesDirectory(ParseResult result) =>
        result.CommandResult.Command.Name is RestoreCommand or RecoverCommand;

    public static bool WantsCopyDeleted(ParseResult result) => result.CommandResult.Command.Name == DeleteCopyCommand;

    public static string[] DiscardedStores(ParseResult result) => result.GetValue(DiscardStore) ?? [];

    public static bool WantsDump(ParseResult result) => result.GetValue(Dump) && !IsOffline(result);

    /// <summary>Returns the arguments of <c>doozerd dump</c>, or null for another command.</summary>
    public static (string File, string? Selection)? FindBackupDump(ParseResult result) =>
        result.CommandResult.Command.Name == DumpCommand ? (result.GetValue(Backup)!, result.GetValue(Selection)) : null;

    /// <summary>Returns the argument of <c>doozerd verify</c>, or null for another command.</summary>
    public static string? FindBackupToVerify(ParseResult result) =>
        result.CommandResult.Command.Name == VerifyCommand ? result.GetValue(Backup) : null;

    public static string? StoreOf(ParseResult result) => result.GetValue(Store);

    public static bool AcceptsPrefix(ParseResult result) => result.GetValue(IntactPrefix);

    /// <summary>Adds the recovery options to the settings.</summary>
    /// <exception cref="SettingsException">The options conflict.</exception>
    public static SiloSettings Read(ParseResult result, SiloSettings settings)
    {
        var command = IsOffline(result) ? result.CommandResult.Command.Name : null;
        var restore = command == RestoreCommand ? result.GetValue(Backup) : null;
        var recover = command == RecoverCommand;
        if (result.GetValue(Store) is not null)
        {
            throw new SettingsException("--store works only with --dump and 'doozerd dump'");
        }

        if (AcceptsPrefix(result) && !recover)
        {
            throw new SettingsException("--intact-prefix works only with --dump and 'doozerd recover'");
        }

        var survivors = result.GetValue(Survivor) ?? [];
        if (Array.Exists(survivors, string.IsNullOrWhiteSpace))
        {
            throw new SettingsException("--survivor: the name of the directory is empty");
        }

        if (restore is null && !recover)
        {
            return settings;
        }

        if (settings.DataDirectory is null)
        {
            throw new SettingsException($"'doozerd {command}' and --memory cannot be used together; leave out --memory");
        }

        return settings with
        {
            Restore = restore,
            Recover = recover,
            Yes = result.GetValue(Yes),
            Survivors = survivors,
            AcceptsPrefix = AcceptsPrefix(result),
            AreAllStopped = result.GetValue(AllStopped),
            Embedded = ReadEmbedded(result),
        };
    }

    private static NodeMembership? ReadEmbedded(ParseResult result)
    {
        var (silo, silos, directory) = (result.GetValue(Silo), result.GetValue(Silos), result.GetValue(MembershipData));
        var usesRegister = (silo ?? silos ?? directory) is not null;
        if (result.GetValue(ExternalMembership))
        {
            return usesRegister
                ? throw new SettingsException("--external-membership excludes --silo, --silos and --membership-data; choose one")
                : new(null, []);
        }

        if (!usesRegister)
        {
            return null;
        }

        var peers = silos?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];
        if (silo is null || peers.Length == 0)
        {
            throw new SettingsException(
                "an embedded silo needs both --silo and --silos, as it passes them to UseDoozerClustering");
        }

        if (peers.Prepend(silo).FirstOrDefault(address => !RegisterAddress.TryParse(address, out _, out _)) is { } invalid)
        {
            throw new SettingsException($"--silo, --silos: '{invalid}' is not an address; write host:port");
        }

        return directory is not null && string.IsNullOrWhiteSpace(directory)
            ? throw new SettingsException("--membership-data: the name of the directory is empty")
            : new(silo, peers) { Directory = directory, ListSetting = "silos", ListOffset = 0 };
    }
}
