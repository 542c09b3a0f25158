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
                report($"The files {other} and {file.Path} are the same setting to .NET, "
                    + $"'{key}'{(other.Equals(file.Path, StringComparison.OrdinalIgnoreCase) ? ", because keys are case-insensitive" : "")}. "
                    + "The second one is used; delete one of them.");
            }

            var text = SettingFormat.TextOf(file.Value);
            if (IsObject(file.Path, text))
            {
                // To read what is in it would change applications that take the text as it is.
                report($"The file {file.Path} is one setting, '{key}', and the JSON in it is not read as settings. Use 'doozer "
                    + "import', or one file for each setting: "
                    + $"{DoozerPath.Combine(directory, "Prices/Discount")} is Prices:Discount.");
            }
            else if (IsList(text))
            {
                report($"The file {file.Path} is a single string, which .NET binds as an empty list. Delete it, and store each "
                    + $"element in its own file: {file.Path}/0, {file.Path}/1.");
            }

            if (file.Path[directory.Length..] is var name && name.Contains("__", StringComparison.Ordinal))
            {
                // To read "__" as a separator would rename a setting for applications that use it as it is.
                report($"The file {file.Path} is the setting '{key}': '__' separates sections only in environment variables. "
                    + $"For a nested setting, move it to {directory}{name.Replace("__", "/", StringComparison.Ordinal)}.");
            }

            (settings[key], paths[key]) = (text, file.Path);
        }

        return settings;
    }

    /// <summary>Whether it looks like a JSON object. Templates such as {Timestamp} and GUIDs in braces do not.</summary>
    private static bool IsObject(string path, string text) => text.AsSpan().Trim() is ['{', .. var rest]
        && (path.EndsWith(".json", StringComparison.OrdinalIgnoreCase) || rest.TrimStart() is ['"' or '/', .., '}']);

    /// <summary>Whether it is a list of texts, or of several numbers, in JSON. Patterns such as [0-9] and addresses such as [::1] are none.</summary>
    private static bool IsList(string text) => text is ['[', .. var inner, ']'] && inner.Trim() is var entries
        && (entries is ['"', .., '"'] || (entries.Contains(',', StringComparison.Ordinal) && entries.Split(',').All(entry => double.TryParse(entry, CultureInfo.InvariantCulture, out _))));
}
