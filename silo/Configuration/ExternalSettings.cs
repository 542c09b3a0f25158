using System.Collections;
using System.Globalization;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Console;

namespace Doozer.Silo;

/// <summary>The value of a setting from the environment or appsettings.json.</summary>
/// <param name="Name">The name as written in its source, for messages.</param>
/// <param name="Texts">The value, or the items of a list.</param>
internal sealed record ExternalValue(string Name, IReadOnlyList<string> Texts);

/// <summary>The settings in DOOZER_* variables and the "Doozer" section of appsettings.json. Variables take precedence.</summary>
internal sealed class ExternalSettings
{
    private readonly Dictionary<Setting, ExternalValue> _values = [];
    private readonly List<string> _notices = [];
    private readonly List<Doubt> _doubts = [];

    private ExternalSettings()
    {
    }

    /// <summary>Gets the informational messages for the operator.</summary>
    public IReadOnlyList<string> Notices => _notices;

    /// <summary>Gets the warnings about settings that probably do not have the intended effect.</summary>
    public IReadOnlyList<string> Warnings => _doubts.ConvertAll(doubt => doubt.Text);

    /// <summary>Gets those of the <see cref="Warnings"/> that fail every start.</summary>
    public IReadOnlyList<string> FatalWarnings => [.. _doubts.Where(doubt => doubt.IsFatal).Select(doubt => doubt.Text)];

    public ExternalValue? this[Setting setting] => _values.GetValueOrDefault(setting);

    /// <summary>Reads the settings from both sources.</summary>
    /// <param name="directory">The directory that may contain appsettings.json.</param>
    /// <param name="variables">All environment variables of the process.</param>
    /// <exception cref="SettingsException">The file is not valid JSON.</exception>
    public static ExternalSettings Read(string directory, IDictionary variables)
    {
        var settings = new ExternalSettings();
        var all = variables.Cast<DictionaryEntry>()
            .Select(variable => (Name: (string)variable.Key, Value: variable.Value as string ?? ""))
            .ToList();
        var prefixed = all
            .Where(variable => variable.Name.StartsWith(SettingNames.Prefix, StringComparison.OrdinalIgnoreCase))
            .Select(variable => (Name: variable.Name[SettingNames.Prefix.Length..], variable.Value));
        settings.Add(Source.Variables, prefixed
            .Where(variable => !SiloConfiguration.IsForLogging(variable.Name)
                && (SettingNames.Find(variable.Name) is not null || !SettingNames.IsForeign(variable.Name, variable.Value)))
            .Select(ToEntry));
        var section = SiloConfiguration.ReadFile(directory).GetSection(SiloConfiguration.Section);
        settings.Add(Source.File, section.AsEnumerable(makePathsRelative: true)
            .Select(entry => IsNull(section, entry) ? KeyValuePair.Create(entry.Key, (string?)"") : entry));
        var entries = SiloConfiguration.ReadFile(directory).AsEnumerable().Concat(prefixed.Select(ToEntry));
        settings._notices.AddRange(SiloConfiguration.DescribeLevels(entries));
        settings._doubts.AddRange(MisplacedSettings.OfVariables(all));
        settings._doubts.AddRange(MisplacedSettings.OfSections(directory));
        foreach (var (doubt, isMistake) in MisplacedSettings.OfFiles(directory))
        {
            if (isMistake)
            {
                settings._doubts.Add(doubt);
            }
            else
            {
                settings._notices.Add(doubt.Text);
            }
        }

        return settings;

        static KeyValuePair<string, string?> ToEntry((string Name, string Value) variable) =>
            new(variable.Name.Replace("__", ":", StringComparison.Ordinal), variable.Value);

        // A null node list or boot URI is a mistake. For any other setting, null means that it is not set.
        static bool IsNull(IConfigurationSection section, KeyValuePair<string, string?> entry) => entry.Value is null
            && SettingNames.Find(entry.Key) is Setting.Attach or Setting.BootUri
            && !section.GetSection(entry.Key).GetChildren().Any();
    }

    /// <summary>Discards a setting, with a notice if it was set.</summary>
    public void Discard(Setting setting, string reason)
    {
        if (_values.Remove(setting, out var value))
        {
            _notices.Add($"{value.Name} is not used, because {reason}");
        }
    }

    private void Add(Source source, IEnumerable<KeyValuePair<string, string?>> entries)
    {
        var found = new Dictionary<Setting, ExternalValue>();

        // If a setting is spelled in two ways, the canonical spelling wins.
        var spellings = entries
            .Where(entry => entry.Value is not null)
            .GroupBy(entry => entry.Key.Split(':')[0], StringComparer.Ordinal)
            .OrderBy(spelling => SettingNames.Find(spelling.Key) is { } known && spelling.Key == source.Write(known) ? 0 : 1)
            .ThenBy(spelling => spelling.Key, StringComparer.Ordinal);
        foreach (var spelling in spellings)
        {
            var name = $"{source.Prefix}{spelling.Key}{source.Suffix}";
            var isVital = SettingNames.IsVital(source.Prefix + spelling.Key);
            if (SettingNames.Find(spelling.Key) is not { } setting)
            {
                var meant = Spelling.FindNearest(spelling.Key, Enum.GetValues<Setting>().Select(source.Write));
                var hint = meant is null ? "'doozerd -h' lists all settings" : $"did you mean {source.Prefix}{meant}?";
                _doubts.Add(new($"{name} is not known; {hint}", isVital));
            }
            else if (setting.IsSecret() && source == Source.File)
            {
                _doubts.Add(new(
                    $"{name} is not used, because that file is often readable by others; set {setting.Variable()}",
                    IsFatal: !_values.ContainsKey(setting)));
            }
            else if (ReadTexts(setting, [.. spelling]) is not { } texts)
            {
                _doubts.Add(new($"{name} is a list or a section, but a single value is expected", isVital));
            }
            else if (setting.IsSwitch() && texts[0].Length > 0 && !bool.TryParse(texts[0], out _))
            {
                // An earlier version treated any other word as false, and an existing node may depend on that.
                _doubts.Add(new($"{name}: write true or false, not '{texts[0]}'"));
            }
            else if (!found.TryAdd(setting, new(name, texts))
                && !found[setting].Texts.SequenceEqual(texts, StringComparer.Ordinal))
            {
                _doubts.Add(new(
                    $"{found[setting].Name} and {name} are the same setting with different values; remove one of them", isVital));
            }
        }

        foreach (var (setting, value) in found)
        {
            _values.TryAdd(setting, value);
        }
    }

    /// <summary>Reads a single value, or a list if the setting accepts one. Returns null for any other shape.</summary>
    private string[]? ReadTexts(Setting setting, List<KeyValuePair<string, string?>> entries)
    {
        var items = entries.ConvertAll(entry => (Place: IndexOf(entry.Key), Text: Clean(setting, entry.Value!)));
        if (items.Count == 1 && !entries[0].Key.Contains(':', StringComparison.Ordinal))
        {
            return [items[0].Text];
        }

        return setting is Setting.Attach or Setting.WebHost or Setting.Stores && items.TrueForAll(item => item.Place >= 0)
            ? [.. items.OrderBy(item => item.Place).Select(item => item.Text)]
            : null;

        static int IndexOf(string key) =>
            key.Split(':') is [_, var place]
            && int.TryParse(place, NumberStyles.None, CultureInfo.InvariantCulture, out var index) ? index : -1;
    }

    private string Clean(Setting setting, string text)
    {
        if (setting.IsSecret())
        {
            if (SettingText.DescribeQuotedSecret(setting.Variable(), text) is { } notice)
            {
                _notices.Add(notice);
            }

            return text;
        }

        var clean = SettingText.Unquote(text);
        return setting == Setting.Data ? SettingText.ChooseDirectory(clean, earlier: text, Directory.Exists) : clean;
    }

    /// <summary>A source of settings and its naming convention.</summary>
    private sealed record Source(string Prefix, string Suffix, Func<Setting, string> Write)
    {
        public static Source Variables { get; } =
            new(SettingNames.Prefix, "", setting => setting.Variable()[SettingNames.Prefix.Length..]);

        public static Source File { get; } =
            new($"{SiloConfiguration.Section}:", $" in {SiloConfiguration.FileName}", setting => $"{setting}");
    }
}
