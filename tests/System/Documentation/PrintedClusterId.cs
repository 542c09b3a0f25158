using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>Reads the ID that the runbooks tell their reader to copy from the output of a restore or a recovery.</summary>
internal static partial class PrintedClusterId
{
    public static string? Find(ProgramResult result) =>
        Check().Match(result.Error) is { Success: true } check ? check.Groups[1].Value : null;

    [GeneratedRegex(@"doozer status(?: --wait)? --cluster-id (\S+)")]
    private static partial Regex Check();
}
