using System.Collections.Immutable;
using System.Globalization;

namespace Orleans.Doozer;

/// <summary>Converts the files of a directory to .NET settings. If several have the same key, the last one wins.</summary>
/// <param name="directory">The directory.</param>
/// <param name="report">Receives a warning for each file that probably is not the setting that its author intended.</param>
internal sealed class SettingFiles(string directory, Action<string> report)
{
    private readonly Dictionary<string, string> _paths = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _ambiguous = new(StringComparer.OrdinalIgnoreCase);
    private readonly ImmutableDictionary<string, string?>.Builder _values = SettingTable.Empty.Values.ToBuilder();
    private readonly ImmutableSortedSet<string>.Builder _keys = SettingTable.Empty.Keys.ToBuilder();

    public SettingDecoder Decoder { get; init; } = new(ValueCodec.Create(), new());

    /// <summary>Converts the changed files of the next state, and returns all settings.</summary>
    /// <exception cref="ValueCodecException">The previous result is unchanged, and this object must be discarded.</exception>
    public SettingTable Apply(DoozerState state)
    {
        foreach (var change in state.Changes)
        {
            var key = SettingFormat.KeyOf(directory, change.Path);
            if (_ambiguous.Contains(key) || _paths.GetValueOrDefault(key, change.Path) != change.Path)
            {
                return Read(state.Files.Values);
            }

            if (state.Files.TryGetValue(change.Path, out var file))
            {
                Add(file);
            }
            else
            {
                _values.Remove(key);
                _keys.Remove(key);
                _paths.Remove(key);
            }
        }

        return ToTable();
    }

    /// <summary>Converts all files in order, and returns the settings.</summary>
    public SettingTable Read(IEnumerable<DoozerEntry> files)
    {
        _values.Clear();
        _paths.Clear();
        _keys.Clear();
        _ambiguous.Clear();
        foreach (var file in files)
        {
            Add(file);
        }

        return ToTable();
    }

    /// <summary>Returns a copy of the settings of the last applied state, in which the encrypted ones are ciphertext.</summary>
    public Dictionary<string, string?> CopyForDisk(DoozerState state)
    {
        var copy = _keys.ToDictionary(key => key, key => _values[key], _values.KeyComparer);
        foreach (var file in state.Files.Values.Where(file => ValueCodec.IsEncrypted(file.Value.Span)))
        {
            var key = SettingFormat.KeyOf(directory, file.Path);
            if (_paths[key] == file.Path)
            {
                copy[key] = SettingFormat.TextOf(file.Value);
            }
        }

        return copy;
    }

    private SettingTable ToTable() => new(_values.ToImmutable(), _keys.ToImmutable());

    private void Add(DoozerEntry file)
    {
        var key = SettingFormat.KeyOf(directory, file.Path);
        if (_paths.TryGetValue(key, out var other) && other != file.Path)
        {
            _ambiguous.Add(key);
            var differsInCaseOnly = other.Equals(file.Path, StringComparison.OrdinalIgnoreCase);
            report($"The files {other} and {file.Path} are the same setting to .NET, "
                + $"'{key}'{(differsInCaseOnly ? ", because keys are case-insensitive" : "")}. "
                + "The second one is used; delete one of them.");
        }

        var text = Decoder.TextOf(file.Path, file.Value);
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

        _values[key] = text;
        _keys.Add(key);
        _paths[key] = file.Path;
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
