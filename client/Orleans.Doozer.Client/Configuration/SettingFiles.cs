using System.Globalization;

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
            var key = SettingFormat.KeyOf(directory, file.Path);
            if (paths.TryGetValue(key, out var other))
            {
                report($"The files {other} and {file.Path} are the same setting to .NET, '{key}'{(other.Equals(file.Path, StringComparison.OrdinalIgnoreCase) ? ": it does not tell capital from small letters" : "")}. "
                    + "The second one counts; delete one of them.");
            }

            var text = SettingFormat.TextOf(file.Value);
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
}
