namespace Orleans.Doozer;

/// <summary>The rules on quotes and lists in the settings of doozerd and of embedded silos.</summary>
/// <remarks><c>docker run --env-file</c> and <c>set</c> on Windows keep the quotes that a shell would remove.</remarks>
internal static class SettingText
{
    private static readonly char[] Separators = [',', ';', ' ', '\t', '\r', '\n'];

    /// <summary>Removes the surrounding white space and quotes.</summary>
    public static string Unquote(string text)
    {
        var trimmed = text.Trim();
        return IsQuoted(trimmed) ? trimmed[1..^1].Trim() : trimmed;
    }

    /// <summary>Splits a list at commas, semicolons and white space. The list or each item may be quoted.</summary>
    public static IEnumerable<string> SplitList(string text) =>
        text.Split(Separators).Select(item => item.Trim().Trim('"', '\'')).Where(item => item.Length > 0);

    /// <summary>Chooses a data directory. The one that an earlier version derived from the setting wins if it exists.</summary>
    /// <remarks>An empty directory wins too, because it may be the mount point of a replaced disk.</remarks>
    public static string ChooseDirectory(string intended, string earlier, Func<string, bool> exists) =>
        exists(earlier) ? earlier : intended;

    /// <summary>Returns a notice if a secret is quoted. Its quotes stay, because the whole cluster may use them.</summary>
    public static string? DescribeQuotedSecret(string name, string? secret) => secret is not null && IsQuoted(secret.Trim())
        ? $"the quotes around {name} are part of the secret; other nodes and clients must include them too"
        : null;

    private static bool IsQuoted(string text) => text.Length > 1 && text[0] is '"' or '\'' && text[^1] == text[0];
}
