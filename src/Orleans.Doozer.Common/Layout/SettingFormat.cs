using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// Maps files to .NET configuration settings and back. The configuration provider, the CLI and the web UI share these rules.
/// </summary>
internal static class SettingFormat
{
    /// <summary>Separates the sections of a configuration key.</summary>
    public const char KeyDelimiter = ':';

    /// <summary>
    /// Returns the key of a file: <c>Prices:Discount</c> for <c>Prices/Discount</c>, <c>My Key</c> for <c>My%20Key</c>.
    /// </summary>
    public static string KeyOf(string directory, string path) => string.Join(
        KeyDelimiter, path[(directory == DoozerPath.Root ? 1 : directory.Length + 1)..].Split('/').Select(DoozerPath.Unescape));

    /// <summary>Returns a path for which <see cref="KeyOf"/> returns the key, which must not be empty.</summary>
    public static string PathOf(string directory, string key)
    {
        // A name cannot be empty, so the delimiter next to an empty section stays in the name: 'a::b' is stored as 'a/:b'.
        var names = DoozerPath.Escape(key).ToCharArray();
        for (var index = 1; index < names.Length - 1; index++)
        {
            if (names[index] == KeyDelimiter && names[index - 1] != '/')
            {
                names[index] = '/';
            }
        }

        return DoozerPath.Combine(directory, new string(names));
    }

    /// <summary>
    /// Returns the setting that a file holds, without the newline that <c>echo</c> adds or an editor's byte order mark.
    /// </summary>
    public static string TextOf(ReadOnlyMemory<byte> value)
    {
        using var reader = new StreamReader(new MemoryStream(value.ToArray()), bufferSize: 256);
        var text = reader.ReadToEnd();
        return text.EndsWith("\r\n", StringComparison.Ordinal) ? text[..^2] : text.EndsWith('\n') ? text[..^1] : text;
    }

    /// <summary>
    /// Returns a value for which <see cref="TextOf"/> returns the text. What that method strips is written twice.
    /// </summary>
    public static byte[] ValueOf(string text) =>
        Encoding.UTF8.GetBytes($"{(text.StartsWith('\uFEFF') ? "\uFEFF" : "")}{text}{(text.EndsWith('\n') ? "\n" : "")}");
}
