using Microsoft.Extensions.Configuration;

namespace Orleans.Doozer.Embedded;

/// <summary>Reads the settings of <c>UseEmbeddedDoozer</c>. A misspelled or empty one is an error, because ignoring it could start
/// a second cluster with an empty store.</summary>
internal sealed class SiloSection(IConfiguration configuration, string name)
{
    private static readonly string[] MisplacedPeers = ["Doozer:Peers", "DOOZER_PEERS"];
    private static readonly string[] Keys =
        [nameof(Peers), nameof(Address), nameof(DataDirectory), nameof(Secret), nameof(GrainPrefix)];

    private readonly IConfigurationSection _section = configuration.GetSection(name);

    public List<SiloAddresses> Peers
    {
        get
        {
            // A variable or an argument with the whole list overrides an array in a file.
            var items = Read(nameof(Peers))?.Split(',')
                ?? _section.GetSection(nameof(Peers)).GetChildren().Select(item => item.Value ?? "");
            return [.. items.Select(item => Parse(nameof(Peers), item)).Distinct()];
        }
    }

    public SiloAddresses? Address => Read(nameof(Address)) is { } text ? Parse(nameof(Address), text) : null;

    public string? DataDirectory => Read(nameof(DataDirectory));

    public string? Secret => Read(nameof(Secret));

    public bool GrainPrefix => bool.TryParse(Read(nameof(GrainPrefix)) ?? bool.TrueString, out var value)
        ? value
        : throw Invalid(nameof(GrainPrefix), "is invalid. Write true or false.");

    public void RequireKnownKeys()
    {
        var unknown = _section.GetChildren().Select(child => child.Key).Except(Keys, StringComparer.OrdinalIgnoreCase);
        if (unknown.FirstOrDefault() is { } key)
        {
            throw Invalid(key, $"is not a setting. Use {string.Join(", ", Keys)}, or pass the name of another section.");
        }

        if (Peers.Count == 0 && Array.Find(MisplacedPeers, other => configuration.GetSection(other).Exists()) is { } misplaced)
        {
            throw Invalid(nameof(Peers), $"is not set, and {misplaced} is not read. Move the settings to the section {name}.");
        }
    }

    public OrleansConfigurationException Invalid(string key, string problem) =>
        new($"UseEmbeddedDoozer: {name}:{key} {problem}");

    private string? Read(string key)
    {
        var text = _section[key]?.Trim();
        return text is "" ? throw Invalid(key, "is empty. Give it a value, or remove it.") : text;
    }

    private SiloAddresses Parse(string key, string text) => SiloAddresses.Parse(text.Trim()) ?? throw Invalid(
        key,
        $"has the invalid address '{text}'. Write the host or host:port at which other silos reach the silo, such as app1 or "
            + $"10.0.0.1:{SiloAddresses.DefaultPort}. The highest port is {SiloAddresses.MaxPort}.");
}
