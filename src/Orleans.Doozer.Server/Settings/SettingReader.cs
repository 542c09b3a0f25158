using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Operations.Console;

namespace Orleans.Doozer.Server;

/// <summary>Reads one source of settings. In a key, case and punctuation do not matter.</summary>
/// <param name="settings">The settings that the source can have.</param>
/// <param name="keyOf">Returns the usual spelling of a setting's key.</param>
/// <param name="nameOf">Returns the full name of a key, for messages.</param>
/// <param name="keys">The keys that are set. Messages omit their values, which may be secret.</param>
internal sealed class SettingReader(
    IEnumerable<Setting> settings, Func<Setting, string> keyOf, Func<string, string> nameOf,
    IEnumerable<IConfigurationSection> keys)
{
    private readonly ILookup<Setting?, IConfigurationSection> _spellings =
        keys.OrderBy(key => key.Key, StringComparer.Ordinal).ToLookup(key => SimilarNames.FindExact(key.Key, settings, keyOf));

    /// <summary>
    /// Gets whether the source is the section of an embedded silo. There, an unknown or invalid key always fails the start, and
    /// several configuration providers can give a list both as a text and as an array.
    /// </summary>
    public bool IsEmbedded { get; init; }

    /// <summary>Returns the text or the array of a key in a form in which equal settings compare equal.</summary>
    public static string Flatten(IConfigurationSection? key)
    {
        var texts = key?.GetChildren().Prepend(key).Select(item => item.Value ?? "") ?? [];
        return string.Join(',', texts.SelectMany(SettingText.SplitList).Distinct());
    }

    /// <summary>Finds the key of a setting, or returns null if it is not set.</summary>
    public IConfigurationSection? Find(Setting setting) => ListSpellings(setting).FirstOrDefault();

    /// <summary>Finds the key of a setting, or returns null if it is not set or has an invalid value.</summary>
    public IConfigurationSection? FindValid(Setting setting) =>
        ListSpellings(setting).FirstOrDefault(key => FindMistake(setting, key) is null);

    public string NameOf(IConfigurationSection key) => nameOf(key.Key);

    /// <summary>Returns the current value of each key, under its usual spelling.</summary>
    public ILookup<string, string> TakeSnapshot() =>
        (from spellings in _spellings
         from key in spellings
         where key.Exists()
         select (Name: spellings.Key is null ? key.Key : keyOf(spellings.Key), Value: Flatten(key)))
        .ToLookup(entry => entry.Name, entry => entry.Value);

    /// <summary>Describes each unknown key, each invalid value, and each setting that has two values.</summary>
    public IEnumerable<Doubt> FindMistakes()
    {
        foreach (var key in _spellings[null].Where(key => IsEmbedded || key.Exists()))
        {
            var all = IsEmbedded ? $"use one of {string.Join(", ", settings.Select(keyOf))}" : "'doozerd -h' lists all settings";
            var meant = Spelling.FindNearest(key.Key, settings.Select(keyOf));
            var hint = meant is null ? all : $"did you mean {nameOf(meant)}?";
            yield return new($"{NameOf(key)} is not known; {hint}", IsEmbedded || SimilarNames.IsVital(Setting.Prefix + key.Key));
        }

        foreach (var setting in settings)
        {
            var spellings = ListSpellings(setting).ToList();
            foreach (var mistake in spellings.Select(key => FindMistake(setting, key)).OfType<Doubt>())
            {
                yield return mistake;
            }

            if (spellings.DistinctBy(Flatten).ToList() is [var first, var second, ..])
            {
                yield return new(
                    $"{NameOf(first)} and {NameOf(second)} are the same setting with different values; remove one of them",
                    IsEmbedded || setting.IsVital);
            }
        }
    }

    // The usual spelling comes first.
    private IEnumerable<IConfigurationSection> ListSpellings(Setting setting) =>
        _spellings[setting].Where(key => key.Exists()).OrderBy(key => key.Key != keyOf(setting));

    private Doubt? FindMistake(Setting setting, IConfigurationSection key)
    {
        if (key.GetChildren().Any() && !(setting.Kind == SettingKind.List && (IsEmbedded || IsArray(key))))
        {
            return new($"{NameOf(key)} is a list or a section; write a single value", setting.IsVital);
        }

        var text = SettingText.Unquote(key.Value ?? "");
        if (setting.Kind == SettingKind.Flag && (IsEmbedded || text.Length > 0) && !bool.TryParse(text, out _))
        {
            return new($"{NameOf(key)} is invalid; write true or false", IsEmbedded);
        }

        return null;
    }

    private static bool IsArray(IConfigurationSection key) =>
        key.Value is null && key.GetChildren().All(item => item.Key.All(char.IsAsciiDigit) && !item.GetChildren().Any());
}
