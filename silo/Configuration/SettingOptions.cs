using System.CommandLine;

namespace Doozer.Silo;

/// <summary>The command-line options of the rows of <see cref="Setting"/>.</summary>
internal static class SettingOptions
{
    private static readonly Dictionary<Setting, Option> Options =
        Setting.OfDoozerd.Where(setting => setting.Usage is not null).ToDictionary(setting => setting, Create);

    public static IEnumerable<Option> All => Options.Values;

    /// <summary>Returns the values of a setting on the command line, or null. A flag has one only if it is true.</summary>
    public static string[]? ValuesOf(this ParseResult result, Setting setting) => Options.GetValueOrDefault(setting) switch
    {
        Option<string> text when result.GetValue(text) is { } value => [value],
        Option<string[]> list when result.GetValue(list) is { Length: > 0 } items => items,
        Option<bool> flag when result.GetValue(flag) => ["true"],
        _ => null,
    };

    private static Option Create(Setting setting)
    {
        var words = setting.Usage!.Split(' ');
        string[] aliases = [.. words.Skip(1).Where(word => word.StartsWith('-'))];
        Option option = setting.Kind switch
        {
            SettingKind.Flag => new Option<bool>(words[0], aliases),
            SettingKind.List => new Option<string[]>(words[0], aliases) { HelpName = words[^1] },
            _ => new Option<string>(words[0], aliases) { HelpName = words[^1] },
        };
        var fallback = setting.Default is null ? "" : $", default {setting.Default}";
        option.Description = $"{setting.Help} [{setting.Variable}{fallback}]";
        return option;
    }
}
