using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.Embedded;

/// <summary>Finds settings that probably lack their intended effect. The messages omit values, which may be secret.</summary>
internal static class DoubtfulSettings
{
    private const int MaxListedSections = 128;

    // These are doozerd's name for the list, and the key one level too high.
    private static readonly string[] PeerAliases = ["DOOZERATTACH", "ORLEANSDOOZERATTACH", "ORLEANSPEERS"];
    private static readonly string[] OwnPrefixes = ["ORLEANS", "DOOZER"];

    // Applications that size the history in code have their own keys with such names, and a wrong size selects no other store.
    private static readonly string[] SoughtKeys = [.. SiloSection.Keys.Except([nameof(SiloSection.HistoryBytes)])];

    public static IEnumerable<string> Find(SiloSection settings) => OfShapes(settings).Concat(OfStrayKeys(settings));

    private static IEnumerable<string> OfShapes(SiloSection settings)
    {
        if (!string.IsNullOrEmpty(settings.Configuration[settings.Name]))
        {
            yield return $"The value of {settings.Name} is not read, because it is a section. Set each of its keys separately.";
        }

        var singleValues = SiloSection.Keys.Where(key => key != nameof(settings.Peers)).Select(settings.Find);
        foreach (var key in singleValues.Where(key => key.GetChildren().Any()))
        {
            yield return $"The array or section in {key.Path} is not read. Write a single value.";
        }

        var peers = settings.Find(nameof(settings.Peers));
        var list = new ListSetting(peers);
        if (list.HasConflict && list.IsArrayLast(settings.Configuration))
        {
            yield return $"The array in {peers.Path} is not read, because a text is set too. Use the same form in all sources.";
        }

        // "$A,$B" leaves such a list if the second variable is not set.
        if (list.Text.Count == 1 && peers.Value.AsSpan().ContainsAny(',', ';'))
        {
            yield return $"{peers.Path} has one address, and a separator. List all storage silos, or remove the separator.";
        }
    }

    private static IEnumerable<string> OfStrayKeys(SiloSection settings)
    {
        var paths = ListKeys(settings)
            .Where(entry => !string.IsNullOrEmpty(entry.Value) && !SimilarNames.IsServiceVariable(entry.Path, entry.Value))
            .Where(entry => !entry.Path.StartsWith(settings.PathOf(""), StringComparison.OrdinalIgnoreCase))
            .Select(entry => WithoutIndex(entry.Path));
        foreach (var path in paths.Distinct().Order(StringComparer.Ordinal))
        {
            if (FindIntendedKey(settings, path) is { } key)
            {
                var intended = settings.PathOf(key);
                yield return $"{path} is not read. Rename it to {intended} "
                    + $"(as a variable, {intended.Replace(":", "__", StringComparison.Ordinal)}), or remove it.";
            }
        }
    }

    /// <summary>
    /// Lists the keys in linear time. Listing one section scans the whole configuration, so only a fixed number of sections are
    /// listed: first those with a related name, then the shallowest. In the others, only a nested copy of the section is found.
    /// </summary>
    private static IEnumerable<IConfigurationSection> ListKeys(SiloSection settings)
    {
        var names = settings.Name.Split(':').Select(Spelling.Normalize).Union(OwnPrefixes).ToList();
        var sections = new PriorityQueue<IConfiguration, (bool IsLeaf, int Depth)>([(settings.Configuration, default)]);
        for (var listed = 0; sections.TryDequeue(out var section, out _); listed++)
        {
            var isListed = listed < MaxListedSections;
            foreach (var key in isListed ? section.GetChildren() : LookUpNested(section.GetSection(settings.Name)))
            {
                yield return key;
                if (isListed)
                {
                    var parts = key.Path.Split(':');
                    var isLeaf = !string.IsNullOrEmpty(key.Value) && !IsRelated(key.Key);
                    sections.Enqueue(key, (isLeaf, parts.Any(IsRelated) ? 0 : parts.Length));
                }
            }
        }

        bool IsRelated(string part) => names.Exists(name => Spelling.EditDistance(Spelling.Normalize(part), name) <= 1);
    }

    private static IEnumerable<IConfigurationSection> LookUpNested(IConfiguration section) =>
        SiloSection.StoreKeys.Append($"{nameof(SiloSection.Peers)}:0").Select(section.GetSection);

    private static string? FindIntendedKey(SiloSection settings, string path)
    {
        var name = Spelling.Normalize(path);
        var section = Spelling.Normalize(settings.Name);
        if (name.StartsWith(section, StringComparison.Ordinal) && FindKey(name[section.Length..]) is { } key)
        {
            var isCredential = path is "DOOZER_SECRET" or "DOOZER_SECRET_FILE";
            return IsInEffect(settings, path, key) || isCredential ? null : key;
        }

        var similar = PeerAliases.Contains(name) ? nameof(settings.Peers) : SimilarNames.FindSetting(path, SiloSection.StoreKeys);
        if (similar is null || IsInEffect(settings, path, similar))
        {
            return null;
        }

        // A name that may belong to another silo or program counts only if this silo lacks the setting.
        var mayBeForeign = section != "ORLEANSDOOZER" || name is "DOOZERATTACH" or "DOOZERDATA" || !HasOwnPrefix(name);
        return mayBeForeign && settings.Find(similar).Exists() ? null : similar;
    }

    // The application may have copied the value into the section.
    private static bool IsInEffect(SiloSection settings, string path, string key) =>
        SiloSection.Flatten(settings.Configuration.GetSection(path)) == SiloSection.Flatten(settings.Find(key));

    // A missing letter counts twice, because it shifts another one into the prefix.
    private static bool HasOwnPrefix(string name) => Array.Exists(
        OwnPrefixes, prefix => name.Length > prefix.Length && Spelling.EditDistance(name[..prefix.Length], prefix) <= 2);

    // A leading digit belongs to the name of another section, as in Store2:Peers beside Store:Peers.
    private static string? FindKey(string name) => name is [var first, ..] && char.IsLetter(first)
        ? Array.Find(SoughtKeys, key => Spelling.EditDistance(name, Spelling.Normalize(key)) <= 1)
        : null;

    private static string WithoutIndex(string path) =>
        ConfigurationPath.GetSectionKey(path).All(char.IsAsciiDigit) ? ConfigurationPath.GetParentPath(path) ?? path : path;
}
