using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Embedded;

/// <summary>Reads the settings of <c>UseEmbeddedDoozer</c>. A misspelled or empty one is an error, because ignoring it could
/// start a second cluster with an empty store.</summary>
internal sealed class SiloSection(IConfiguration configuration, string name)
{
    /// <summary>The keys that decide which store a silo uses.</summary>
    public static readonly string[] StoreKeys = [nameof(Peers), nameof(Address), nameof(DataDirectory)];

    /// <summary>The keys without whose effect a silo could lose or expose data.</summary>
    public static readonly string[] VitalKeys = [nameof(Peers), nameof(DataDirectory), nameof(Secret), nameof(EncryptState)];

    /// <summary>The keys that a silo can safely run without.</summary>
    public static readonly string[] TuningKeys =
        [nameof(GrainPrefix), nameof(ReplaceDamaged), nameof(CompressState), nameof(HistoryBytes)];

    public static readonly string[] Keys = [.. StoreKeys.Union(VitalKeys), nameof(Temporary), .. TuningKeys];

    private const string IsEmpty = "is empty. Give it a value, or remove it.";

    public IConfiguration Configuration => configuration;

    public string Name => name;

    public List<SiloAddresses> Peers
    {
        get
        {
            var section = Find(nameof(Peers));
            if (!section.Exists())
            {
                return [];
            }

            var list = new ListSetting(section);
            var usesArray = section.Value is null || (list.Text.Count == 0 && list.IsArrayLast(configuration));
            var items = usesArray ? list.Array : list.Text;
            if (items.Count == 0)
            {
                throw Invalid(nameof(Peers), IsEmpty);
            }

            if (usesArray ? list.HasEmptyArrayItem : list.HasEmptyTextItem)
            {
                throw Invalid(nameof(Peers), "has the invalid address ''. Fill in the empty item, or remove it.");
            }

            return [.. items.Select(item => Parse(nameof(Peers), item)).Distinct()];
        }
    }

    public SiloAddresses? Address => Read(nameof(Address)) is { } text ? Parse(nameof(Address), text) : null;

    /// <summary>Gets the directory as written, with any quotes.</summary>
    public string? DataDirectory => Read(nameof(DataDirectory));

    public string? Secret => Read(nameof(Secret));

    public bool Temporary => ReadFlag(nameof(Temporary)) ?? false;

    public bool GrainPrefix => ReadFlag(nameof(GrainPrefix)) ?? true;

    public bool ReplaceDamaged => ReadFlag(nameof(ReplaceDamaged)) ?? false;

    public bool? CompressState => ReadFlag(nameof(CompressState));

    public bool EncryptState => ReadFlag(nameof(EncryptState)) ?? false;

    public long? HistoryBytes => ReadSize(nameof(HistoryBytes));

    private IEnumerable<IConfigurationSection> Children => configuration.GetSection(name).GetChildren();

    /// <summary>Returns the text or the array of a key in a form in which equal settings compare equal.</summary>
    public static string Flatten(IConfigurationSection key)
    {
        var list = new ListSetting(key);
        return string.Join(',', list.Text.Concat(list.Array).Distinct());
    }

    public string PathOf(string key) => $"{name}:{key}";

    public string VariableOf(string key) => PathOf(key).Replace(":", "__", StringComparison.Ordinal);

    /// <summary>Returns both spellings of a key, for a message that asks to set it.</summary>
    public string NameOf(string key) => $"{PathOf(key)} (as a variable, {VariableOf(key)})";

    /// <summary>Finds a key in any spelling: DataDirectory and DATA_DIRECTORY are the same name.</summary>
    public IConfigurationSection Find(string key) =>
        Children.FirstOrDefault(child => CanonicalKey(child) == key) ?? configuration.GetSection(PathOf(key));

    /// <summary>Returns the current values of all keys, without validating them.</summary>
    public ILookup<string, string> TakeSnapshot() => Children.Where(child => child.Exists()).ToLookup(CanonicalKey, Flatten);

    public void RequireKnownKeys()
    {
        foreach (var spellings in Children.GroupBy(CanonicalKey))
        {
            if (!Keys.Contains(spellings.Key))
            {
                var meant = Spelling.FindNearest(spellings.Key, Keys) ?? string.Join(", ", Keys);
                throw Invalid(spellings.Key, $"is not a setting. Use {meant}, or pass the name of another section.");
            }

            if (spellings.DistinctBy(Flatten).ToList() is [var first, var second, ..])
            {
                throw Invalid(first.Key, $"and {second.Path} are the same setting with different values. Remove one of them.");
            }
        }
    }

    public OrleansConfigurationException Invalid(string key, string problem) =>
        new($"UseEmbeddedDoozer: {PathOf(key)} {problem}");

    private static string CanonicalKey(IConfigurationSection child) =>
        Array.Find(Keys, key => Spelling.Normalize(key) == Spelling.Normalize(child.Key)) ?? child.Key;

    private string? Read(string key)
    {
        var text = Find(key).Value?.Trim();
        return text is "" ? throw Invalid(key, IsEmpty) : text;
    }

    private bool? ReadFlag(string key)
    {
        if (Read(key) is not { } text)
        {
            return null;
        }

        return bool.TryParse(SettingText.Unquote(text), out var value)
            ? value
            : throw Invalid(key, "is invalid. Write true or false.");
    }

    private long? ReadSize(string key)
    {
        if (Read(key) is not { } text)
        {
            return null;
        }

        return ByteSize.Parse(SettingText.Unquote(text)) ?? throw Invalid(key, "is invalid. Write a size, such as 32MiB.");
    }

    private SiloAddresses Parse(string key, string text) => SiloAddresses.Parse(SettingText.Unquote(text)) ?? throw Invalid(
        key,
        $"has the invalid address '{DoozerUri.WithoutQuery(text)}'. "
        + "Write the host or host:port at which other silos reach the silo, such as app1 or "
            + $"10.0.0.1:{NodePorts.DefaultClient}. The highest port is {NodePorts.MaxClient}.");
}
