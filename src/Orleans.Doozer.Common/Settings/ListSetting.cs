using Microsoft.Extensions.Configuration;

namespace Orleans.Doozer;

/// <summary>
/// A list in an application's configuration. A text and an array have different keys, so neither overrides the other.
/// </summary>
internal sealed class ListSetting(IConfigurationSection section)
{
    /// <summary>Gets the items of the text.</summary>
    public List<string> Text { get; } = [.. SettingText.SplitList(section.Value ?? "")];

    /// <summary>Gets the items of the array.</summary>
    public List<string> Array { get; } = [.. section.GetChildren().SelectMany(item => SettingText.SplitList(item.Value ?? ""))];

    /// <summary>Gets whether the array has an empty item, as a variable that is not set leaves.</summary>
    public bool HasEmptyArrayItem => section.GetChildren().Any(item => !SettingText.SplitList(item.Value ?? "").Any());

    /// <summary>Gets whether the text has an empty item. A trailing separator does not count.</summary>
    public bool HasEmptyTextItem =>
        (section.Value ?? "").Split(',', ';').SkipLast(1).Any(item => !SettingText.SplitList(item).Any());

    /// <summary>Gets whether both forms have items, and disagree.</summary>
    public bool HasConflict => Text.Count > 0 && Array.Count > 0 && !Text.SequenceEqual(Array, StringComparer.Ordinal);

    /// <summary>Determines whether the last source that sets the list has an array.</summary>
    public bool IsArrayLast(IConfiguration configuration)
    {
        var sources = (configuration as IConfigurationRoot)?.Providers ?? [];
        return sources.LastOrDefault(source => source.TryGet(section.Path, out _) || HasArray(source)) switch
        {
            ChainedConfigurationProvider chained => IsArrayLast(chained.Configuration),
            { } source => HasArray(source),
            null => Array.Count > 0,
        };
    }

    private bool HasArray(IConfigurationProvider source) => source.GetChildKeys([], section.Path).Any();
}
