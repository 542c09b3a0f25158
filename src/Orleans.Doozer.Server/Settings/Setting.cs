using System.Text.RegularExpressions;

namespace Orleans.Doozer.Server;

/// <summary>The form of a setting's value.</summary>
internal enum SettingKind
{
    Text,
    Flag,
    List,

    /// <summary>Text that keeps its quotes, and that doozerd reads only from a variable.</summary>
    Secret,
}

/// <summary>A setting of doozerd, of <c>UseEmbeddedDoozer</c>, or of both.</summary>
/// <param name="Key">Its key in doozerd's appsettings.json, or null if doozerd does not have it.</param>
/// <param name="Usage">Its options on doozerd's command line, followed by the name of their value; null if it has none.</param>
/// <param name="Help">The description of those options.</param>
internal sealed partial record Setting(string? Key, string? Usage = null, string? Help = null)
{
    public const string Prefix = "DOOZER_";

    /// <summary>Gets its key in the section of <c>UseEmbeddedDoozer</c>, or null if that section does not have it.</summary>
    public string? SiloKey { get; init; }

    public SettingKind Kind { get; init; }

    /// <summary>Gets the value that doozerd uses if none is given.</summary>
    public string? Default { get; init; }

    /// <summary>Gets whether a node could lose or expose data without it, so that a mistake in it fails every start.</summary>
    public bool IsVital { get; init; }

    /// <summary>Gets whether an embedded silo can safely run although it has missed this setting.</summary>
    public bool IsTuning { get; init; }

    /// <summary>Gets the name of its variable in doozerd: the key <c>BootUri</c> is <c>DOOZER_BOOT_URI</c>.</summary>
    public string Variable => Prefix + WordBoundary().Replace(Key!, "_").ToUpperInvariant();

    /// <summary>Gets its first option, which names it in messages.</summary>
    public string? Option => Usage?.Split(' ')[0];

    [GeneratedRegex("(?<=[a-z])(?=[A-Z])")]
    private static partial Regex WordBoundary();
}
