using System.Text.RegularExpressions;

namespace Orleans.Doozer.Operations.Console;

/// <summary>Makes an error safe to print. It may quote stored data, or a URI in place of another argument.</summary>
internal static partial class ErrorText
{
    /// <summary>Returns one line without control characters, in which the password of any URI is masked.</summary>
    internal static string Sanitize(string message) => string.Concat(
        Password().Replace(message, "***").Select(character => char.IsControl(character) ? ' ' : character));

    // The match extends to the end of the quotation or clause, because a password may contain an unescaped space or separator.
    [GeneratedRegex("""(?<=[?&;,:][sS][kK]=).+?(?=['"][.,:;]?(\s|$)|; |$)""", RegexOptions.Singleline)]
    private static partial Regex Password();
}
