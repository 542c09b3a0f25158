namespace Doozer.Cli.Secrets;

/// <summary>Warns of the settings that a command leaves in plaintext, although one of its patterns names them.</summary>
internal sealed class PlaintextCheck(IReadOnlyList<SettingPattern> patterns, CliConsole console)
{
    private const int ShownMax = 100;

    private int _count;

    /// <summary>Describes a setting in plaintext if a pattern names it, and otherwise returns null.</summary>
    internal string? Describe(string path) => patterns.FirstOrDefault(pattern => pattern.Names(path)) is { } pattern
        ? $"{path} stays in plaintext, although '{pattern.Text}' names it or its section; if it is a secret, encrypt it too"
        : null;

    /// <summary>Checks a setting that stays in plaintext.</summary>
    internal void Add(string path)
    {
        if (Describe(path) is not { } warning)
        {
            return;
        }

        _count++;
        if (_count <= ShownMax)
        {
            console.WriteWarning(warning);
        }
    }

    /// <summary>Counts the settings that were too many to name.</summary>
    internal void Complete()
    {
        if (_count > ShownMax)
        {
            console.WriteWarning($"{_count - ShownMax} more such settings stay in plaintext");
        }
    }
}
