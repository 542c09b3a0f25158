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
    public string? Text(Option<string> option, Setting setting) =>
        Choose(option, result.GetValue(option) is { } given ? [given] : null, setting)?[0];

    /// <summary>Gets the name under which a setting was given, or the option's name if it is not set.</summary>
    public string NameOf(Option<string> option, Setting setting) =>
        result.GetValue(option) is null && external[setting] is { } other ? other.Name : option.Name;

    /// <summary>Gets the value of a setting that has no command-line option.</summary>
    public string? Text(Setting setting) => external[setting]?.Texts[0];

    /// <summary>Gets the items of a list, split at commas, semicolons and white space; null if it is not set.</summary>
    public IReadOnlyList<string>? GetList(Option<string[]> option, Setting setting) =>
        Choose(option, result.GetValue(option) is { Length: > 0 } given ? given : null, setting)?
            .SelectMany(SettingText.SplitList).ToList();

    /// <summary>Gets the value of a Boolean setting.</summary>
    public bool Flag(Option<bool> option, Setting setting) =>
        result.GetValue(option) || (bool.TryParse(Text(setting), out var value) && value);

    private IReadOnlyList<string>? Choose(Option option, IReadOnlyList<string>? given, Setting setting)
    {
        if (given is not null && external[setting] is { } other && !other.Texts.SequenceEqual(given, StringComparer.Ordinal))
        {
            AddNotice($"{other.Name} is not used, because {option.Name} is given");
        }

        return given ?? external[setting]?.Texts;
    }
}
