using System.CommandLine;
using Orleans.Doozer;

namespace Doozer.Silo;

/// <summary>The settings from all sources. The command line takes precedence.</summary>
internal sealed class GivenSettings(ParseResult result, ExternalSettings external)
{
    private readonly List<string> _notices = [.. external.Notices];
    private readonly List<string> _warnings = [.. external.Warnings];

    /// <summary>Gets the informational messages for the operator.</summary>
    public IReadOnlyList<string> Notices => _notices;

    /// <summary>
    /// Gets the warnings about settings that probably do not have the intended effect. They keep the node from starting if it
    /// could bootstrap a second cluster.
    /// </summary>
    public IReadOnlyList<string> Warnings => _warnings;

    public void AddNotice(string text)
    {
        if (!_notices.Contains(text))
        {
            _notices.Add(text);
        }
    }

    public void AddWarning(string text) => _warnings.Add(text);

    /// <summary>Gets the value of a setting, or null if it is not set.</summary>
    public string? Text(Setting setting) => Choose(setting)?[0];

    public string TextOrDefault(Setting setting) => Text(setting) ?? setting.Default!;

    /// <summary>Gets the name under which a setting was given, or its option if it is not set.</summary>
    public string NameOf(Setting setting) =>
        result.ValuesOf(setting) is null && external[setting] is { } other ? other.Name : setting.Option!;

    /// <summary>Gets the items of a list, split at commas, semicolons and white space; null if it is not set.</summary>
    public IReadOnlyList<string>? GetList(Setting setting) => Choose(setting)?.SelectMany(SettingText.SplitList).ToList();

    public bool Flag(Setting setting) => bool.TryParse(Text(setting), out var value) && value;

    private IReadOnlyList<string>? Choose(Setting setting)
    {
        var given = result.ValuesOf(setting);
        if (given is not null && external[setting] is { } other && !other.Texts.SequenceEqual(given, StringComparer.Ordinal))
        {
            AddNotice($"{other.Name} is not used, because {setting.Option} is given");
        }

        return given ?? external[setting]?.Texts;
    }
}
