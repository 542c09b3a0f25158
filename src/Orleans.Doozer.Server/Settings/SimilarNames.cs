using System.Text.RegularExpressions;
using Orleans.Doozer.Operations.Console;

namespace Orleans.Doozer.Server;

/// <summary>Recognizes the names of variables and keys that are probably meant as a node's settings.</summary>
internal static partial class SimilarNames
{
    private const string Product = "DOOZER";
    private static readonly string[] Prefixes = [$"{Product}D", Product];
    private static readonly string[] OwnPrefixes = [.. Prefixes, $"ORLEANS{Product}"];

    // A prefix may have one letter too few or too many.
    private static readonly int[] LengthOffsets = [0, -1, 1];

    /// <summary>
    /// Finds the setting whose name follows DOOZER in a name. Each of the two parts may have one wrong letter; with two,
    /// DOCKER_DATA would match.
    /// </summary>
    public static string? FindSetting(string name, IReadOnlyList<string> settings) =>
        (from start in Enumerable.Range(0, name.Length)
         where start == 0
            || !char.IsLetterOrDigit(name[start - 1])
            || name.AsSpan(start).StartsWith(Product, StringComparison.OrdinalIgnoreCase)
         let text = Spelling.Normalize(name[start..])
         from prefix in Prefixes
         from offset in LengthOffsets
         let length = prefix.Length + offset
         where text.Length > length
         let prefixDistance = Spelling.EditDistance(text[..length], prefix)
         where prefixDistance <= 1
         from setting in settings
         let known = Spelling.Normalize(setting)

         // After another program's prefix, a longer name belongs to that program, as in SHOP_DOOZER_WEB_URL.
         where start == 0 || Math.Abs(text.Length - length - known.Length) <= 1
         let nameDistance = Spelling.EditDistance(text[length..], known)
         where nameDistance <= 1
         orderby prefixDistance + nameDistance
         select setting).FirstOrDefault();

    /// <summary>Determines whether a name starts with <c>Doozer</c> or <c>Orleans:Doozer</c>, with any separators.</summary>
    public static bool HasOwnPrefix(string name) =>
        Array.Exists(OwnPrefixes, prefix => Spelling.Normalize(name).StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>
    /// Finds the setting that follows Doozer's own prefix. Its name may have one wrong letter, and one more for each eight.
    /// </summary>
    public static string? FindAfterOwnPrefix(string name, IReadOnlyList<string> settings) =>
        (from prefix in OwnPrefixes
         let text = Spelling.Normalize(name)
         where text.StartsWith(prefix, StringComparison.Ordinal)
         from setting in settings
         let known = Spelling.Normalize(setting)
         let distance = Spelling.EditDistance(text[prefix.Length..], known)
         where distance <= 1 + (known.Length / 8)
         orderby distance, Math.Abs(text.Length - prefix.Length - known.Length)
         select setting).FirstOrDefault();

    /// <summary>
    /// Determines whether Kubernetes has set a variable. A service named "doozer" or "doozer-web" adds about a dozen of those to
    /// every container.
    /// </summary>
    public static bool IsServiceVariable(string name, string value) =>
        ServiceVariable().IsMatch(name) || (name.EndsWith("PORT", StringComparison.Ordinal) && IsServiceAddress(value));

    public static bool IsServiceAddress(string value) => ServiceAddress().IsMatch(value);

    [GeneratedRegex("(^|_)(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$")]
    private static partial Regex ServiceVariable();

    [GeneratedRegex("^(tcp|udp|sctp)://")]
    private static partial Regex ServiceAddress();
}
