using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Orleans.Doozer;

namespace Doozer.Cli.Importing;

/// <summary>
/// Matches the feature flags of an input with the stored ones. Microsoft.FeatureManagement finds a flag by its ID, ignoring case,
/// in two schemas: the section <c>FeatureManagement:ID</c>, and any element of <see cref="List"/> with that <c>id</c>.
/// </summary>
internal sealed partial class FeatureFlags
{
    internal const string Section = "FeatureManagement";
    internal const string List = "feature_management:feature_flags";

    private const RegexOptions IgnoreCase = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;
    private static readonly StringComparer Comparer = StringComparer.OrdinalIgnoreCase;

    private readonly HashSet<string> _replacedSections = new(Comparer);
    private readonly Dictionary<string, string> _movedSections = new(Comparer);
    private readonly bool _hasListedFlags;
    private readonly bool _keepsStoredList;

    internal FeatureFlags(
        ImportFile file, IEnumerable<(string Key, ByteString Value)> stored, bool prune,
        Func<string, ByteString, ByteString> decode)
    {
        List<(string Key, ByteString Value)> storedFlags = [.. stored.Where(setting => FlagSection().IsMatch(setting.Key))];
        List<(string Key, ByteString Value)> oldIds = ListIds(storedFlags);
        List<(string Key, ByteString Value)> newIds = ListIds(file.Entries.Select(entry => (entry.Key, entry.Value)));

        // Encrypted IDs are decrypted only if their bytes do not settle the match, so that an export imports without the key.
        bool hasOtherOld = oldIds.Select(id => id.Value).Except(newIds.Select(id => id.Value)).Any();
        bool hasOtherNew = newIds.Select(id => id.Value).Except(oldIds.Select(id => id.Value)).Any();
        if (hasOtherOld && (hasOtherNew || file.Entries.Any(entry => Definition().IsMatch(entry.Key))))
        {
            oldIds = oldIds.ConvertAll(id => (id.Key, decode(id.Key, id.Value)));
            newIds = newIds.ConvertAll(id => (id.Key, decode(id.Key, id.Value)));
        }

        ILookup<string, string> oldElements = ElementsById(oldIds);
        ILookup<string, string> newElements = ElementsById(newIds);
        _hasListedFlags = newElements.Count > 0;

        IEnumerable<string> keys = file.Entries.Select(entry => entry.Key).Concat(file.NullKeys);
        IEnumerable<string> ids = keys.Where(key => Definition().IsMatch(key)).Select(key => key.Split(':')[1]);
        foreach (string id in ids.Union(newElements.Select(flag => flag.Key), Comparer))
        {
            _replacedSections.Add($"{Section}:{id}");
            _replacedSections.UnionWith(oldElements[id]);
        }

        _keepsStoredList = !prune && oldElements.Count > 0;

        // A pruned directory matches its file position by position, so that an application can layer one over the other.
        if (!prune || !file.HasFlagPositions)
        {
            Place(newElements, oldElements, SectionsOf(keys), SectionsOf(storedFlags.Select(setting => setting.Key)));
        }
    }

    /// <summary>Returns the key under which a key of the input is stored.</summary>
    internal string StoredKeyOf(string key)
    {
        string section = SectionOf(key);
        return _movedSections.TryGetValue(section, out string? moved) ? moved + key[section.Length..] : key;
    }

    /// <summary>Determines whether a stored key belongs to a flag of the input, or is an empty list that gets one.</summary>
    internal bool Replaces(string key) =>
        _replacedSections.Contains(SectionOf(key)) || (_hasListedFlags && Comparer.Equals(key, List));

    /// <summary>Determines whether an entry is an empty list, which adds nothing to the flags that stay in the store.</summary>
    internal bool Omits(ImportEntry entry) => _keepsStoredList && entry.Value.IsEmpty && Comparer.Equals(entry.Key, List);

    /// <summary>Gives each listed flag its stored position, or an unused one, so that no position changes its flag.</summary>
    private void Place(
        ILookup<string, string> newElements, ILookup<string, string> oldElements,
        HashSet<string> inInput, HashSet<string> inStore)
    {
        int next = 0;
        foreach (IGrouping<string, string> flag in newElements)
        {
            List<string> places = [.. oldElements[flag.Key].Union(flag.Where(section => !inStore.Contains(section)), Comparer)];
            while (places.Count < flag.Count())
            {
                string candidate = string.Create(CultureInfo.InvariantCulture, $"{List}:{next++}");
                if (!inStore.Contains(candidate) && !inInput.Contains(candidate))
                {
                    places.Add(candidate);
                }
            }

            // If the input lists an ID twice, the order of the two decides which one is in effect.
            foreach ((string section, string place) in InListOrder(flag).Zip(InListOrder(places.Take(flag.Count()))))
            {
                _movedSections[section] = place;
            }
        }
    }

    private static IEnumerable<string> InListOrder(IEnumerable<string> sections) =>
        sections.OrderBy(section => section.Length).ThenBy(section => section, Comparer);

    private static List<(string Key, ByteString Value)> ListIds(IEnumerable<(string Key, ByteString Value)> settings) =>
        [.. settings.Where(setting => ListedId().IsMatch(setting.Key))];

    private static ILookup<string, string> ElementsById(List<(string Key, ByteString Value)> ids) =>
        ids.ToLookup(id => SettingFormat.TextOf(id.Value.Memory), id => SectionOf(id.Key), Comparer);

    private static HashSet<string> SectionsOf(IEnumerable<string> keys) => new(keys.Select(SectionOf), Comparer);

    /// <summary>Returns the section of the flag that a key belongs to, or an empty string.</summary>
    private static string SectionOf(string key) => FlagSection().Match(key).Value;

    [GeneratedRegex($"^(?:{Section}|{List}):[^:]+", IgnoreCase)]
    private static partial Regex FlagSection();

    [GeneratedRegex($"^{List}:[^:]+:id$", IgnoreCase)]
    private static partial Regex ListedId();

    // A value or a filter's name defines a flag. An input that only overrides a parameter must not delete the rest of the flag.
    [GeneratedRegex($"^{Section}:[^:]+(?::EnabledFor(?::0:Name)?)?$", IgnoreCase)]
    private static partial Regex Definition();
}
