using System.Collections;
using System.Globalization;
using Orleans.Doozer.Operations.Console;

namespace Doozer.Silo;

/// <summary>What is said about a setting outside of the command line.</summary>
/// <param name="Name">How it is written there, for messages.</param>
/// <param name="Texts">Several where there is a list.</param>
internal sealed record OutsideValue(string Name, IReadOnlyList<string> Texts);

/// <summary>What the variables DOOZER_* and the section "Doozer" of appsettings.json say; variables come first.</summary>
internal sealed class OutsideSettings
{
    private readonly Dictionary<Setting, OutsideValue> _values = [];
    private readonly List<string> _notices = [];
    private readonly List<string> _doubts = [];

    private OutsideSettings()
    {
    }

    /// <summary>What the operator should know.</summary>
    public IReadOnlyList<string> Notices => _notices;

    /// <summary>What was probably meant to have an effect, and has none or another one.</summary>
    public IReadOnlyList<string> Doubts => _doubts;

    public OutsideValue? this[Setting setting] => _values.GetValueOrDefault(setting);

    /// <summary>Reads them.</summary>
    /// <param name="directory">Where appsettings.json may be.</param>
    /// <param name="variables">All variables of the process.</param>
    /// <exception cref="SettingsException">The file is no JSON.</exception>
    public static OutsideSettings Read(string directory, IDictionary variables)
    {
        var settings = new OutsideSettings();
        var all = variables.Cast<DictionaryEntry>().Select(variable => (Name: (string)variable.Key, Value: variable.Value as string ?? "")).ToList();
        settings.Add(Source.Variables, all
            .Where(variable => variable.Name.StartsWith(SettingNames.Prefix, StringComparison.OrdinalIgnoreCase))
            .Select(variable => (Name: variable.Name[SettingNames.Prefix.Length..], variable.Value))
            .Where(variable => !SiloConfiguration.IsForLogging(variable.Name)
                && (SettingNames.Find(variable.Name) is not null || !SettingNames.IsForOthers(variable.Name, variable.Value)))
            .Select(variable => KeyValuePair.Create(variable.Name.Replace("__", ":", StringComparison.Ordinal), (string?)variable.Value)));
        var section = SiloConfiguration.ReadFile(directory).GetSection(SiloConfiguration.Section);
        settings.Add(Source.File, section.AsEnumerable(makePathsRelative: true).Select(entry => IsNull(section, entry) ? KeyValuePair.Create(entry.Key, (string?)"") : entry));
        settings._notices.AddRange(SiloConfiguration.DescribeLevels(SiloConfiguration.ReadFile(directory).AsEnumerable().Concat(all
            .Where(variable => variable.Name.StartsWith(SettingNames.Prefix, StringComparison.OrdinalIgnoreCase))
            .Select(variable => KeyValuePair.Create(variable.Name[SettingNames.Prefix.Length..].Replace("__", ":", StringComparison.Ordinal), (string?)variable.Value)))));
        settings._doubts.AddRange(MisplacedSettings.OfVariables(all));
        settings._doubts.AddRange(MisplacedSettings.OfSections(directory));
        foreach (var (text, isMistake) in MisplacedSettings.OfFiles(directory))
        {
            (isMistake ? settings._doubts : settings._notices).Add(text);
        }

        return settings;

        // Whoever writes null where others name the nodes has left it out by mistake; elsewhere it says that nothing is set.
        static bool IsNull(IConfigurationSection section, KeyValuePair<string, string?> entry) => entry.Value is null
            && SettingNames.Find(entry.Key) is Setting.Attach or Setting.BootUri && !section.GetSection(entry.Key).GetChildren().Any();
    }

    private void Add(Source source, IEnumerable<KeyValuePair<string, string?>> entries)
    {
        var found = new Dictionary<Setting, OutsideValue>();
        var spellings = entries.Where(entry => entry.Value is not null).GroupBy(entry => entry.Key.Split(':')[0], StringComparer.Ordinal);

        // Of two spellings the usual one counts.
        foreach (var spelling in spellings.OrderBy(spelling => SettingNames.Find(spelling.Key) is { } known && spelling.Key == source.Write(known) ? 0 : 1)
            .ThenBy(spelling => spelling.Key, StringComparer.Ordinal))
        {
            var name = $"{source.Prefix}{spelling.Key}{source.Suffix}";
            if (SettingNames.Find(spelling.Key) is not { } setting)
            {
                var meant = Spelling.FindNearest(spelling.Key, Enum.GetValues<Setting>().Select(source.Write));
                _doubts.Add($"{name} is not known; {(meant is null ? "'doozerd -h' lists all settings" : $"did you mean {source.Prefix}{meant}?")}");
            }
            else if (setting.IsSecret() && source == Source.File)
            {
                _doubts.Add($"{name} is not used, because that file is often readable by others; set {setting.Variable()}");
            }
            else if (ReadTexts(setting, [.. spelling]) is not { } texts)
            {
                _doubts.Add($"{name} is a list or a section, but a single value is expected");
            }
            else if (setting.IsSwitch() && texts[0].Length > 0 && !bool.TryParse(texts[0], out _))
            {
                // An earlier version took any other word for no, so a node may have its data by it.
                _doubts.Add($"{name}: write true or false, not '{texts[0]}'");
            }
            else if (!found.TryAdd(setting, new(name, texts)) && !found[setting].Texts.SequenceEqual(texts, StringComparer.Ordinal))
            {
                _doubts.Add($"{found[setting].Name} and {name} are the same setting with different values; remove one of them");
            }
        }

        foreach (var (setting, value) in found)
        {
            _values.TryAdd(setting, value);
        }
    }

    /// <summary>One text, or a list where the setting has several values; null for anything else.</summary>
    private string[]? ReadTexts(Setting setting, List<KeyValuePair<string, string?>> entries)
    {
        var items = entries.ConvertAll(entry => (Place: PlaceOf(entry.Key), Text: Clean(setting, entry.Value!)));
        return items.Count == 1 && !entries[0].Key.Contains(':', StringComparison.Ordinal) ? [items[0].Text]
            : setting is Setting.Attach or Setting.WebHost && items.TrueForAll(item => item.Place >= 0) ? [.. items.OrderBy(item => item.Place).Select(item => item.Text)]
            : null;

        static int PlaceOf(string key) =>
            key.Split(':') is [_, var place] && int.TryParse(place, NumberStyles.None, CultureInfo.InvariantCulture, out var index) ? index : -1;
    }

    /// <summary>Without the quotes that 'docker run --env-file' leaves where they were.</summary>
    private string Clean(Setting setting, string text)
    {
        var trimmed = text.Trim();
        var isQuoted = trimmed.Length > 1 && trimmed[0] is '"' or '\'' && trimmed[^1] == trimmed[0];
        if (setting.IsSecret())
        {
            if (isQuoted)
            {
                // The whole cluster may have got it so, from one file.
                _notices.Add($"the quotes around {setting.Variable()} are part of the secret; other nodes and clients must include them too");
            }

            return text;
        }

        var clean = isQuoted ? trimmed[1..^1].Trim() : trimmed;

        // An earlier version made a directory of that name, and a node that does not find its data is a new one.
        return setting == Setting.Data && clean != text && Directory.Exists(text) ? text : clean;
    }

    /// <summary>Where settings are, and how they are written there.</summary>
    private sealed record Source(string Prefix, string Suffix, Func<Setting, string> Write)
    {
        public static Source Variables { get; } = new(SettingNames.Prefix, "", setting => setting.Variable()[SettingNames.Prefix.Length..]);

        public static Source File { get; } = new($"{SiloConfiguration.Section}:", $" in {SiloConfiguration.FileName}", setting => $"{setting}");
    }
}
