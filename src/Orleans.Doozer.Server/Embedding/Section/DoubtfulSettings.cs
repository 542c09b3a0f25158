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

    /// <summary>Examines the silo's configuration, and the environment variables of its process.</summary>
    public static IEnumerable<Doubt> Find(SiloSection settings, IConfiguration variables)
    {
        var environment = new SiloSection(variables, settings.Name);
        var keys = ListKeys(settings).Concat(ListKeys(environment));
        return OfShapes(settings).Concat(OfUnreadVariables(settings, environment)).Concat(OfStrayKeys(settings, keys, variables));
    }

    /// <summary>Returns the doubts that permit a start.</summary>
    /// <exception cref="OrleansConfigurationException">A doubt is fatal.</exception>
    public static List<string> RequireNoFatal(SiloSection settings, IConfiguration variables)
    {
        var doubts = Find(settings, variables).ToList();
        var texts = doubts.ConvertAll(doubt => doubt.Text);
        if (doubts.Exists(doubt => doubt.IsFatal))
        {
            throw new OrleansConfigurationException(
                "UseEmbeddedDoozer: the silo cannot start, because an ignored setting could lose or expose data. "
                + string.Join(' ', texts));
        }

        return texts;
    }

    private static IEnumerable<Doubt> OfShapes(SiloSection settings)
    {
        if (!string.IsNullOrEmpty(settings.Configuration[settings.Name]))
        {
            yield return new(
                $"The value of {settings.Name} is not read, because it is a section. Set each of its keys separately.");
        }

        var singleValues = SiloSection.Keys.Where(key => key != nameof(settings.Peers));
        foreach (var key in singleValues.Where(key => settings.Find(key).GetChildren().Any()))
        {
            yield return new(
                $"The array or section in {settings.Find(key).Path} is not read. Write a single value.",
                SiloSection.VitalKeys.Contains(key));
        }

        var peers = settings.Find(nameof(settings.Peers));
        var list = new ListSetting(peers);
        if (list.HasConflict && list.IsArrayLast(settings.Configuration))
        {
            yield return new(
                $"The array in {peers.Path} is not read, because a text is set too. Use the same form in all sources.");
        }

        // "$A,$B" leaves such a list if the second variable is not set.
        if (list.Text.Count == 1 && peers.Value.AsSpan().ContainsAny(',', ';'))
        {
            yield return new($"{peers.Path} has one address, and a separator. List all storage silos, or remove the separator.");
        }
    }

    private static IEnumerable<Doubt> OfUnreadVariables(SiloSection settings, SiloSection environment)
    {
        var unread = environment.TakeSnapshot().Select(values => values.Key).Where(key => !settings.Find(key).Exists()).ToList();
        if (unread.Count > 0)
        {
            yield return new(
                "The host does not read environment variables, so it ignores "
                    + $"{string.Join(", ", unread.Select(settings.VariableOf))}. Create it with Host.CreateDefaultBuilder(args), "
                    + "or add AddEnvironmentVariables() to its configuration before UseOrleans.",
                IsFatal: unread.Except(SiloSection.TuningKeys).Any());
        }
    }

    private static IEnumerable<Doubt> OfStrayKeys(
        SiloSection settings, IEnumerable<IConfigurationSection> keys, IConfiguration variables)
    {
        var strays = keys
            .Where(entry => !string.IsNullOrEmpty(entry.Value) && !SimilarNames.IsServiceVariable(entry.Path, entry.Value))
            .Where(entry => !entry.Path.StartsWith(settings.PathOf(""), StringComparison.OrdinalIgnoreCase))
            .Select(entry => WithoutIndex(entry.Path));
        foreach (var path in strays.Distinct().Order(StringComparer.Ordinal))
        {
            var stray = settings.Configuration.GetSection(path);
            if (!stray.Exists())
            {
                stray = variables.GetSection(path);
            }

            if (DescribeStray(settings, stray, variables) is { } doubt)
            {
                yield return doubt;
            }
        }
    }

    private static Doubt? DescribeStray(SiloSection settings, IConfigurationSection stray, IConfiguration variables)
    {
        var path = stray.Path;

        // The default section may belong to another silo, which the rules for keys consider.
        var isInDefaultSection = path.StartsWith("Orleans:Doozer:", StringComparison.OrdinalIgnoreCase);
        if (!isInDefaultSection && NodeVariables.FindSimilar(path) is { } variable)
        {
            // The application may have copied a secret into the section.
            var isInEffect = stray.Value is { } value
                && (value == NodeVariables.Find(variables, variable) || value == settings.Find(nameof(settings.Secret)).Value);
            return isInEffect
                ? null
                : new($"{path} is not read. Move its value to the environment variable {variable}, or remove it.", IsFatal: true);
        }

        if (FindIntendedKey(settings, stray) is not { } key)
        {
            return null;
        }

        var isOwn = SimilarNames.HasOwnPrefix(path)
            || Spelling.Normalize(path).StartsWith(Spelling.Normalize(settings.Name), StringComparison.Ordinal);
        return new(
            $"{path} is not read. Rename it to {settings.NameOf(key)}, or remove it.",
            isOwn && SiloSection.VitalKeys.Contains(key));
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

    private static string? FindIntendedKey(SiloSection settings, IConfigurationSection stray)
    {
        var name = Spelling.Normalize(stray.Path);
        var section = Spelling.Normalize(settings.Name);
        if (name.StartsWith(section, StringComparison.Ordinal) && FindKey(name[section.Length..]) is { } key)
        {
            return IsInEffect(settings, stray, key) ? null : key;
        }

        var similar = PeerAliases.Contains(name)
            ? nameof(settings.Peers)
            : SimilarNames.FindAfterOwnPrefix(name, SiloSection.VitalKeys)
                ?? SimilarNames.FindSetting(stray.Path, SiloSection.StoreKeys);
        if (similar is null || IsInEffect(settings, stray, similar))
        {
            return null;
        }

        // A name that may belong to another silo or program counts only if this silo lacks the setting.
        var mayBeForeign = section != "ORLEANSDOOZER" || name is "DOOZERATTACH" or "DOOZERDATA" || !HasSimilarPrefix(name);
        return mayBeForeign && settings.Find(similar).Exists() ? null : similar;
    }

    // The application may have copied the value into the section.
    private static bool IsInEffect(SiloSection settings, IConfigurationSection stray, string key) =>
        SiloSection.Flatten(stray) == SiloSection.Flatten(settings.Find(key));

    // A missing letter counts twice, because it shifts another one into the prefix.
    private static bool HasSimilarPrefix(string name) => Array.Exists(
        OwnPrefixes, prefix => name.Length > prefix.Length && Spelling.EditDistance(name[..prefix.Length], prefix) <= 2);

    // A leading digit belongs to the name of another section, as in Store2:Peers beside Store:Peers.
    private static string? FindKey(string name) => name is [var first, ..] && char.IsLetter(first)
        ? Array.Find(SoughtKeys, key => Spelling.EditDistance(name, Spelling.Normalize(key)) <= 1)
        : null;

    private static string WithoutIndex(string path) =>
        ConfigurationPath.GetSectionKey(path).All(char.IsAsciiDigit) ? ConfigurationPath.GetParentPath(path) ?? path : path;
}
