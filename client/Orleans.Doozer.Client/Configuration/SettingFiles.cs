using System.Globalization;

namespace Orleans.Doozer;

/// <summary>Converts the files of a directory to .NET configuration settings.</summary>
internal static class SettingFiles
{
    /// <summary>
    /// Reads the files in order. If several map to the same key, the last one wins. <paramref name="report"/> receives a warning
    /// for each file that probably does not produce the setting that its author intended.
    /// </summary>
    public static Dictionary<string, string?> Read(string directory, IEnumerable<DoozerEntry> files, Action<string> report)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        var paths = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var file in files)
        {
            var key = SettingFormat.KeyOf(directory, file.Path);
            if (paths.TryGetValue(key, out var other))
            {
                var differsInCaseOnly = other.Equals(file.Path, StringComparison.OrdinalIgnoreCase);
                report($"The files {other} and {file.Path} are the same setting to .NET, "
                    + $"'{key}'{(differsInCaseOnly ? ", because keys are case-insensitive" : "")}. "
                    + "The second one is used; delete one of them.");
            }

            var text = SettingFormat.TextOf(file.Value);
            if (IsObject(file.Path, text))
            {
                // Expanding the JSON into settings would break applications that use the text as it is.
                report($"The file {file.Path} is one setting, '{key}', and the JSON in it is not read as settings. Use 'doozer "
                    + "import', or one file for each setting: "
                    + $"{DoozerPath.Combine(directory, "Prices/Discount")} is Prices:Discount.");
            }
            else if (IsList(text))
            {
                report($"The file {file.Path} is a single string, which .NET binds as an empty list. Delete it, and store each "
                    + $"element in its own file: {file.Path}/0, {file.Path}/1.");
            }

            var name = file.Path[directory.Length..];
            if (name.Contains("__", StringComparison.Ordinal))
            {
                // To read "__" as a separator would rename a setting for applications that use it as it is.
                report($"The file {file.Path} is the setting '{key}': '__' separates sections only in environment variables. "
                    + $"For a nested setting, move it to {directory}{name.Replace("__", "/", StringComparison.Ordinal)}.");
            }

            (settings[key], paths[key]) = (text, file.Path);
        }

        return settings;
    }

    /// <summary>Returns whether the text looks like a JSON object. Templates ({Timestamp}) and GUIDs in braces do not.</summary>
    private static bool IsObject(string path, string text) => text.AsSpan().Trim() is ['{', .. var rest]
        && (path.EndsWith(".json", StringComparison.OrdinalIgnoreCase) || rest.TrimStart() is ['"' or '/', .., '}']);

    /// <summary>
    /// Returns whether the text looks like a JSON array of strings or of several numbers. Patterns such as [0-9] and addresses
    /// such as [::1] do not.
    /// </summary>
    private static bool IsList(string text)
    {
        if (text is not ['[', .. var inner, ']'])
        {
            return false;
        }

        var entries = inner.Trim();
        return entries is ['"', .., '"']
            || (entries.Contains(',', StringComparison.Ordinal)
                && entries.Split(',').All(entry => double.TryParse(entry, CultureInfo.InvariantCulture, out _)));
    }
}
