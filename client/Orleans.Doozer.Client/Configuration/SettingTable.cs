using System.Collections.Immutable;
using Microsoft.Extensions.Configuration;

namespace Orleans.Doozer;

/// <summary>An immutable set of settings. A change shares the others, and a section is found without a scan of all keys.</summary>
/// <param name="Values">The values by key, in any case.</param>
/// <param name="Keys">The keys, ordered without regard to case, so that those of one section are adjacent.</param>
internal sealed record SettingTable(ImmutableDictionary<string, string?> Values, ImmutableSortedSet<string> Keys)
{
    public static SettingTable Empty { get; } = new(
        ImmutableDictionary.Create<string, string?>(StringComparer.OrdinalIgnoreCase),
        ImmutableSortedSet.Create<string>(StringComparer.OrdinalIgnoreCase));

    public static SettingTable Of(Dictionary<string, string?> settings) =>
        new(Empty.Values.AddRange(settings), Empty.Keys.Union(settings.Keys));

    public SettingTable With(string key, string? value) => new(Values.SetItem(key, value), Keys.Add(key));

    /// <summary>Returns the names of a section's children. Of several spellings, the first in byte order is used.</summary>
    /// <param name="section">The section's key, or null for the root.</param>
    public IEnumerable<string> ChildrenOf(string? section)
    {
        var prefix = section is null ? "" : section + ConfigurationPath.KeyDelimiter;
        return KeysWith(prefix).Select(key => NameAt(key, prefix.Length))
            .Order(StringComparer.Ordinal).Distinct(StringComparer.OrdinalIgnoreCase);
    }

    private static string NameAt(string key, int start)
    {
        var end = key.IndexOf(ConfigurationPath.KeyDelimiter, start, StringComparison.Ordinal);
        return end < 0 ? key[start..] : key[start..end];
    }

    private IEnumerable<string> KeysWith(string prefix)
    {
        var found = Keys.IndexOf(prefix);
        var index = found < 0 ? ~found : found;
        for (; index < Keys.Count && Keys[index].StartsWith(prefix, StringComparison.OrdinalIgnoreCase); index++)
        {
            yield return Keys[index];
        }
    }
}
