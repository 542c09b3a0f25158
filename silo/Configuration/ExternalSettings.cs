using System.Collections;
using Orleans.Doozer;

namespace Doozer.Silo;

/// <summary>The value of a setting from the environment or appsettings.json.</summary>
/// <param name="Name">The name as written in its source, for messages.</param>
/// <param name="Texts">The value, or the items of a list.</param>
internal sealed record ExternalValue(string Name, IReadOnlyList<string> Texts);

/// <summary>The settings in DOOZER_* variables and the "Doozer" section of appsettings.json. Variables take precedence.</summary>
internal sealed class ExternalSettings
{
    // 'doozer' reads the first six, and passes the others to the commands that it runs, which may include doozerd.
    private static readonly string[] CliVariables =
    [
        "URI", "TOKEN", "TOKEN_FILE", "ENCRYPTION_KEY", "ENCRYPTION_KEY_FILE", "COMPLETE_LINE",
        "LOCK_FILE", "LOCK_TOKEN", "JOB_DUE", "JOB_COUNT", "JOB_ATTEMPT",
    ];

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
        var all = variables.Cast<DictionaryEntry>()
            .Select(variable => KeyValuePair.Create((string)variable.Key, (string?)variable.Value))
            .ToLookup(variable => variable.Key.StartsWith(Setting.Prefix, StringComparison.OrdinalIgnoreCase));
        var own = all[true]
            .Select(variable => KeyValuePair.Create(variable.Key[Setting.Prefix.Length..], variable.Value))
            .Where(IsForDoozerd)
            .Select(variable => KeyValuePair.Create(variable.Key.Replace("__", ":", StringComparison.Ordinal), variable.Value))
            .ToList();
        var file = SiloConfiguration.ReadFile(directory);
        var settings = new ExternalSettings();
        settings.AddVariables(own);
        settings.AddFile([.. file.GetSection(SiloConfiguration.Section).GetChildren()]);
        settings._notices.AddRange(SiloConfiguration.DescribeLevels(file.AsEnumerable().Concat(own)));
        settings._doubts.AddRange(MisplacedSettings.Find(all[false].Where(IsForDoozerd), file, directory));
        return settings;
    }

    /// <summary>Discards a setting, with a notice if it was set.</summary>
    public void Discard(Setting setting, string reason)
    {
        if (_values.Remove(setting, out var value))
        {
            _notices.Add($"{value.Name} is not used, because {reason}");
        }
    }

    /// <summary>Excludes the variables of the CLI, of the tests and of Kubernetes services, named without their prefix.</summary>
    private static bool IsForDoozerd(KeyValuePair<string, string?> variable)
    {
        var isForeign = CliVariables.Contains(variable.Key, StringComparer.Ordinal)
            || variable.Key.StartsWith("TEST_", StringComparison.Ordinal)
            || SimilarNames.IsServiceVariable(variable.Key, variable.Value ?? "");
        return !isForeign || SiloConfiguration.FindSetting(variable.Key) is not null;
    }

    private void AddVariables(IEnumerable<KeyValuePair<string, string?>> variables)
    {
        // A configuration ignores the case of keys, so each spelling needs its own.
        var keys =
            from variable in variables
            where !SiloConfiguration.IsForLogging(variable.Key)
            group variable by variable.Key.Split(':')[0] into spelling
            let entries = spelling.DistinctBy(entry => entry.Key, StringComparer.OrdinalIgnoreCase)
            select new ConfigurationBuilder().AddInMemoryCollection(entries).Build().GetSection(spelling.Key);
        Add(new(Setting.OfDoozerd, setting => setting.Variable[Setting.Prefix.Length..], key => Setting.Prefix + key, keys));
    }

    private void AddFile(List<IConfigurationSection> keys)
    {
        foreach (var key in keys.ToList())
        {
            var setting = SiloConfiguration.FindSetting(key.Key);
            if (setting is { Kind: SettingKind.Secret } && key.Exists())
            {
                keys.Remove(key);
                _doubts.Add(new(
                    $"{NameOf(key.Key)} is not used, because that file is often readable by others; set {setting.Variable}",
                    IsFatal: !_values.ContainsKey(setting)));
            }
            else if (SiloConfiguration.NamesPeers(key.Key) && !key.Exists())
            {
                // A null node list or boot URI is a mistake. For any other setting, null means that it is not set.
                key.Value = "";
            }
        }

        Add(new(Setting.OfDoozerd, setting => setting.Key!, NameOf, keys));

        static string NameOf(string key) => $"{SiloConfiguration.Section}:{key} in {SiloConfiguration.FileName}";
    }

    private void Add(SettingReader source)
    {
        _doubts.AddRange(source.FindMistakes());
        foreach (var setting in Setting.OfDoozerd)
        {
            if (source.FindValid(setting) is { } key)
            {
                var texts = key.GetChildren().Prepend(key).Select(item => item.Value).OfType<string>();
                _values.TryAdd(setting, new(source.NameOf(key), [.. texts.Select(text => Clean(setting, text))]));
            }
        }
    }

    private string Clean(Setting setting, string text)
    {
        if (setting.Kind == SettingKind.Secret)
        {
            if (SettingText.DescribeQuotedSecret(setting.Variable, text) is { } notice)
            {
                _notices.Add(notice);
            }

            return text;
        }

        var clean = SettingText.Unquote(text);
        return setting == Setting.DataDirectory ? SettingText.ChooseDirectory(clean, earlier: text, Directory.Exists) : clean;
    }
}
