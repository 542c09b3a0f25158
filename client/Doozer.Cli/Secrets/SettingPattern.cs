using Orleans.Doozer;

namespace Doozer.Cli.Secrets;

/// <summary>A glob that selects secrets, compared with settings as .NET compares their keys.</summary>
internal sealed class SettingPattern
{
    private readonly Glob? _canonical;

    // Each element matches one name of a path. Null matches any number of names.
    private readonly List<Glob?> _names = [];

    /// <param name="text">The pattern as the user wrote it.</param>
    /// <param name="directory">The directory of the settings.</param>
    /// <param name="glob">The absolute pattern, which must be a valid glob.</param>
    internal SettingPattern(string text, string directory, string glob)
    {
        Text = text;
        string canonical = glob.ToUpperInvariant().Replace(SettingFormat.KeyDelimiter, '/');
        _canonical = Glob.TryParse(canonical, out Glob? parsed) ? parsed : null;
        foreach (string name in canonical.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            _names.Add(name.AsSpan().ContainsAnyExcept('*') ? Glob.Parse($"/{name}") : null);
        }

        // A section or a name counts at any depth below the directory.
        if (DoozerPath.IsAtOrBelow(glob, directory))
        {
            _names.Insert(directory.Split(['/', SettingFormat.KeyDelimiter], StringSplitOptions.RemoveEmptyEntries).Length, null);
        }
    }

    internal string Text { get; }

    /// <summary>Determines whether the glob matches a setting's key. In both, a colon counts as a slash.</summary>
    internal bool MatchesKeyOf(string path) => _canonical?.IsMatch(Canonicalize(path)) == true;

    /// <summary>
    /// Determines whether a setting is in a section, or has a name, that the pattern names. The user may expect the pattern to
    /// match such a setting, although it has another depth, case or spelling.
    /// </summary>
    internal bool Names(string path)
    {
        string[] names = Canonicalize(path).Split('/', StringSplitOptions.RemoveEmptyEntries);

        // These are the numbers of names that the pattern's elements can have consumed so far, in ascending order.
        List<int> positions = [0];
        foreach (Glob? element in _names)
        {
            if (element is null)
            {
                positions = [.. Enumerable.Range(positions[0], names.Length - positions[0] + 1)];
                continue;
            }

            positions = [.. positions.Where(at => at < names.Length && element.IsMatch($"/{names[at]}")).Select(at => at + 1)];
            if (positions.Count == 0)
            {
                return false;
            }
        }

        return true;
    }

    private static string Canonicalize(string path) =>
        SettingFormat.PathOf(DoozerPath.Root, SettingFormat.KeyOf(DoozerPath.Root, path)).ToUpperInvariant();
}
