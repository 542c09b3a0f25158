using System.CommandLine;
using static Doozer.Silo.RecoveryCommandLine;

namespace Doozer.Silo;

/// <summary>Keeps doozerd's own settings from contradicting those of the embedded silo whose directory it serves.</summary>
internal static class ServedSiloCommandLine
{
    private const string Reason = "the node has the silo's addresses, secret and directory, and moves no vote";

    private static readonly Setting[] Replaced =
    [
        Setting.Listen, Setting.Advertise, Setting.Peers, Setting.BootUri, Setting.SiloPort, Setting.GatewayPort,
        Setting.DynamicPorts, Setting.Insecure, Setting.Memory, Setting.Timeout, Setting.ReplaceDamaged,
    ];

    /// <summary>Verifies that --settings and --section come with no option or command that would ignore them.</summary>
    /// <exception cref="SettingsException">They do.</exception>
    public static void RequireNoConflict(ParseResult result)
    {
        if (!NamesSilo(result) || PreparesDirectory(result))
        {
            return;
        }

        if (IsOffline(result))
        {
            throw new SettingsException(
                $"'doozerd {result.CommandResult.Command.Name}' does not read --settings and --section; leave them out");
        }

        var conflicts = Replaced.Select(replaced => (Option: replaced.Option!, Remedy: $"leave it out, because {Reason}"));
        foreach (var (option, remedy) in conflicts.Append(("--dump", "name the silo's directory with -d instead")))
        {
            if (IsGiven(result, option))
            {
                throw new SettingsException($"--settings and --section exclude {option}; {remedy}");
            }
        }
    }

    /// <summary>Discards the variables and keys of the excluded options, if the command serves a silo's directory.</summary>
    public static void DiscardReplaced(ParseResult result, ExternalSettings external)
    {
        if (!NamesSilo(result) || IsOffline(result))
        {
            return;
        }

        foreach (var setting in Replaced)
        {
            external.Discard(setting, Reason);
        }
    }
}
