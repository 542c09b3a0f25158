using System.CommandLine;

namespace Doozer.Silo;

/// <summary>The options for a cluster that lost its data.</summary>
internal static class RecoveryCommandLine
{
    private static readonly Option<bool> Recover = new("--recover")
    {
        Description = "Disaster recovery after the permanent loss of a majority: create a new cluster from this node's data. "
            + "Add it once to the node's usual options. It first shows what is kept, what may be missing and which nodes are "
            + "fenced, and asks for confirmation. 'doozer status' reports when it is needed.",
    };

    private static readonly Option<string> Yes = new("--yes")
    {
        Description = "Confirm --recover without a prompt. The value is this node's id, which --recover prints.",
        HelpName = "node",
    };

    private static readonly Option<string> Restore = new("--restore")
    {
        Description = "Create a new cluster from a backup ('doozer backup'). "
            + "Use it on one node, with -a and an empty data directory. Remove it before the next start.",
        HelpName = "file",
    };

    private static readonly Option<bool> Dump = new("--dump")
    {
        Description = "Print the files of a stopped or fenced node in the format of 'doozer dump', and exit.",
    };

    public static IEnumerable<Option> All => [Recover, Yes, Restore, Dump];

    public static bool WantsDump(ParseResult result) => result.GetValue(Dump);

    /// <summary>Adds the recovery options to the settings.</summary>
    /// <exception cref="SettingsException">The options conflict.</exception>
    public static SiloSettings Read(ParseResult result, SiloSettings settings)
    {
        var (restore, recover, yes) = (result.GetValue(Restore), result.GetValue(Recover), result.GetValue(Yes));
        if (yes is not null && !recover)
        {
            throw new SettingsException("--yes works only with --recover");
        }

        if (restore is null && !recover)
        {
            return settings;
        }

        if (restore is not null && recover)
        {
            throw new SettingsException(
                "--restore creates a cluster from a backup, and --recover from this node's data: choose one");
        }

        if (settings.DataDirectory is null)
        {
            throw new SettingsException(
                $"{(recover ? "--recover" : "--restore")} and --memory cannot be used together; leave out --memory");
        }

        return settings with { Restore = restore, Recover = recover, Yes = yes };
    }
}
