using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.Embedded;

/// <summary>Reads the settings of <c>UseEmbeddedDoozer</c>. A misspelled or empty one is an error, because ignoring it could
/// start a second cluster with an empty store.</summary>
internal sealed class SiloSection(IConfiguration configuration, string name)
{
    private const string IsEmpty = "is empty. Give it a value, or remove it.";

    public IConfiguration Configuration => configuration;

    public string Name => name;

    /// <summary>Gets a reader of the keys that the section has now.</summary>
    public SettingReader Reader =>
        new(Setting.OfSilo, KeyOf, PathOf, configuration.GetSection(name).GetChildren()) { IsEmbedded = true };

    public List<SiloAddresses> Peers
    {
        get
        {
            if (Reader.Find(Setting.Peers) is not { } section)
            {
                return [];
            }

            var list = new ListSetting(section);
            var usesArray = section.Value is null || (list.Text.Count == 0 && list.IsArrayLast(configuration));
            var items = usesArray ? list.Array : list.Text;
            if (items.Count == 0)
            {
                throw Invalid(Setting.Peers, IsEmpty);
            }

            if (usesArray ? list.HasEmptyArrayItem : list.HasEmptyTextItem)
            {
                throw Invalid(Setting.Peers, "has the invalid address ''. Fill in the empty item, or remove it.");
            }

            return [.. items.Select(item => Parse(Setting.Peers, item)).Distinct()];
        }
    }

    public SiloAddresses? Address => Read(Setting.Address) is { } text ? Parse(Setting.Address, text) : null;

    /// <summary>Gets the directory as written, with any quotes.</summary>
    public string? DataDirectory => Read(Setting.DataDirectory);

    public string? Secret => Read(Setting.Secret);

    public bool Temporary => ReadFlag(Setting.Temporary) ?? false;

    public bool GrainPrefix => ReadFlag(Setting.GrainPrefix) ?? true;

    public bool ReplaceDamaged => ReadFlag(Setting.ReplaceDamaged) ?? false;

    public long? HistoryBytes => Read(Setting.HistoryBytes) is { } text ? ParseSize(Setting.HistoryBytes, text) : null;

    public static string KeyOf(Setting setting) => setting.SiloKey!;

    /// <summary>Determines whether a silo can safely run although it has missed a key.</summary>
    public static bool IsTuning(string key) => SimilarNames.FindExact(key, Setting.OfSilo, KeyOf) is { IsTuning: true };

    public string PathOf(string key) => $"{name}:{key}";

    public string PathOf(Setting setting) => PathOf(KeyOf(setting));

    public string VariableOf(string key) => PathOf(key).Replace(":", "__", StringComparison.Ordinal);

    /// <summary>Returns both spellings of a setting, for a message that asks to set it.</summary>
    public string NameOf(Setting setting) => $"{PathOf(setting)} (as a variable, {VariableOf(KeyOf(setting))})";

    public OrleansConfigurationException Invalid(Setting setting, string problem) =>
        new($"UseEmbeddedDoozer: {PathOf(setting)} {problem}");

    private string? Read(Setting setting)
    {
        var text = Reader.Find(setting)?.Value?.Trim();
        return text is "" ? throw Invalid(setting, IsEmpty) : text;
    }

    // SiloPlan.Create rejects any other text.
    private bool? ReadFlag(Setting setting) =>
        bool.TryParse(SettingText.Unquote(Read(setting) ?? ""), out var value) ? value : null;

    private long ParseSize(Setting setting, string text) =>
        ByteSize.Parse(SettingText.Unquote(text)) ?? throw Invalid(setting, "is invalid. Write a size, such as 32MiB.");

    private SiloAddresses Parse(Setting setting, string text) => SiloAddresses.Parse(SettingText.Unquote(text)) ?? throw Invalid(
        setting,
        $"has the invalid address '{DoozerUri.WithoutQuery(text)}'. "
        + "Write the host or host:port at which other silos reach the silo, such as app1 or "
            + $"10.0.0.1:{NodePorts.DefaultClient}. The highest port is {NodePorts.MaxClient}.");
}
