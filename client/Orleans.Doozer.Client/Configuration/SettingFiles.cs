using System.Globalization;
using System.Text;
using Microsoft.Extensions.Configuration;

namespace Orleans.Doozer;

/// <summary>What the files of a directory say as settings of .NET.</summary>
internal static class SettingFiles
{
    /// <summary>Reads all files. Where several are one setting, the last counts.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="files">The files below it, in order.</param>
    /// <param name="report">Is told of files that are not the settings that somebody may take them for.</param>
    public static Dictionary<string, string?> Read(string directory, IEnumerable<DoozerEntry> files, Action<string> report)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        var paths = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var file in files)
        {
            var key = KeyOf(directory, file.Path);
            if (paths.TryGetValue(key, out var other))
            {
                report($"The files {other} and {file.Path} are the same setting to .NET, '{key}'{(other.Equals(file.Path, StringComparison.OrdinalIgnoreCase) ? ": it does not tell capital from small letters" : "")}. "
                    + "The second one counts; delete one of them.");
            }

            var text = TextOf(file);
            if (file.Path.EndsWith(".json", StringComparison.OrdinalIgnoreCase) && text.AsSpan().TrimStart().StartsWith('{'))
            {
                // To read what is in it would change applications that take the text as it is.
                report($"The file {file.Path} is one setting, '{key}', and the JSON in it is not read as settings. Give each of them a file of its own: "
                    + $"{DoozerPath.Combine(directory, "Prices/Discount")} is Prices:Discount.");
            }
            else if (IsList(text))
            {
                report($"The file {file.Path} is one text to .NET, which makes an empty list of it. Delete it, and give each entry of a list a file of its own: {file.Path}/0, {file.Path}/1.");
            }

            (settings[key], paths[key]) = (text, file.Path);
        }

        return settings;
    }

    /// <summary>Whether it is a list of texts, or of several numbers, in JSON. Patterns such as [0-9] and addresses such as [::1] are none.</summary>
    private static bool IsList(string text) => text is ['[', .. var inner, ']'] && inner.Trim() is var entries
        && (entries is ['"', .., '"'] || (entries.Contains(',', StringComparison.Ordinal) && entries.Split(',').All(entry => double.TryParse(entry, CultureInfo.InvariantCulture, out _))));

    /// <summary>The setting of a file: <c>Prices:Discount</c>, and <c>My Key</c> for <c>My%20Key</c>.</summary>
    private static string KeyOf(string directory, string path) => string.Join(
        ConfigurationPath.KeyDelimiter, path[(directory == DoozerPath.Root ? 1 : directory.Length + 1)..].Split('/').Select(DoozerPath.Unescape));

    /// <summary>The text without what tools add to it: <c>echo</c> a line end, editors a byte order mark.</summary>
    private static string TextOf(DoozerEntry file)
    {
        // The marks of UTF-8 and UTF-16 begin with these bytes. Few other texts do, and they are decoded as well.
        var text = file.Value.Span is [0xEF or 0xFE or 0xFF, ..] ? Decode(file.Value) : file.Text;
        return text.EndsWith("\r\n", StringComparison.Ordinal) ? text[..^2] : text.EndsWith('\n') ? text[..^1] : text;
    }

    private static string Decode(ReadOnlyMemory<byte> value)
    {
        using var reader = new StreamReader(new MemoryStream(value.ToArray()), Encoding.UTF8, detectEncodingFromByteOrderMarks: true);
        return reader.ReadToEnd();
    }
}
