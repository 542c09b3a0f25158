using System.CommandLine;

namespace Doozer.Silo;

/// <summary>Refuses the options that are now commands. The CLI of Preview 13 still suggests <c>--recover</c>.</summary>
internal static class RemovedOptions
{
    private const string Cause = "has been removed, because it acted again when it was left in a start command";

    /// <summary>Returns the error that names the command for a removed option, or null if there is no such option.</summary>
    public static string? FindRefusal(ParseResult result) =>
        result.Tokens.Select(token => RefusalOf(token.Value.Split('=')[0])).FirstOrDefault(refusal => refusal is not null);

    private static string? RefusalOf(string option) => option switch
    {
        "--restore" => $"--restore {Cause}. Unless this node has been restored already, run 'doozerd restore FILE' once, with "
            + "the other options of this command. Then start the node without --restore",
        "--recover" => $"--recover {Cause}. Unless this node has been recovered already, run 'doozerd recover' once, with "
            + "the other options of this command. Then start the node without --recover, --yes and --survivor",
        _ => null,
    };
}
