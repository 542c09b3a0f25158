using System.Text.RegularExpressions;
using Orleans.Doozer.Operations.Console;

namespace Orleans.Doozer.Server;

/// <summary>Recognizes the names of variables and keys that are probably meant as a node's settings.</summary>
/// <remarks>
/// A node without peers bootstraps a cluster, as in the original Doozer, and any directory may be a new one. Only a similar name
/// therefore shows that such a node has missed its peers or its directory.
/// </remarks>
internal static partial class SimilarNames
{
    private const string Product = "DOOZER";
    private static readonly string[] Prefixes = [$"{Product}D", Product];
    private static readonly string[] OwnPrefixes = [.. Prefixes, $"ORLEANS{Product}"];

    // A prefix may have one letter too few or too many.
    private static readonly int[] LengthOffsets = [0, -1, 1];

    /// <summary>Finds the setting that has a key. SecretFile, secret_file and SECRET-FILE are the same key.</summary>
    public static Setting? FindExact(string key, IEnumerable<Setting> settings, Func<Setting, string> keyOf) =>
        settings.FirstOrDefault(setting => Spelling.Normalize(keyOf(setting)) == Spelling.Normalize(key));

    /// <summary>Determines whether a name has Doozer's prefix, and resembles a vital setting of doozerd.</summary>
    public static bool IsVital(string name)
    {
        var keys = Setting.OfDoozerd.Where(setting => setting.IsVital).Select(setting => setting.Key!);
        return FindAfterOwnPrefix(name, [.. keys, "Peers", "Password"], key => key) is not null;
    }

    /// <summary>
    /// Finds the setting whose name follows DOOZER in a name. Each of the two parts may have one wrong letter; with two,
    /// DOCKER_DATA would match.
    /// </summary>
    public static Setting? FindSetting(string name, IEnumerable<Setting> settings, Func<Setting, string> keyOf) =>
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
         let known = Spelling.Normalize(keyOf(setting))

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
    public static T? FindAfterOwnPrefix<T>(string name, IEnumerable<T> settings, Func<T, string> keyOf) =>
        (from prefix in OwnPrefixes
         let text = Spelling.Normalize(name)
         where text.StartsWith(prefix, StringComparison.Ordinal)
         from setting in settings
         let known = Spelling.Normalize(keyOf(setting))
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
