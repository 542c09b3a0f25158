namespace Orleans.Doozer.Operations.Writes;

/// <summary>
/// Finds the file that holds a setting under another spelling. Paths are case-sensitive, but .NET ignores the case of a key and
/// reads a colon like a slash. An application uses only one of two such files, so the CLI and the web UI write no other.
/// </summary>
internal sealed class SettingSpellings
{
    /// <summary>The directory of the settings. No other path has a second spelling.</summary>
    public const string Root = "/config";

    private readonly Dictionary<(string Application, string Key), string> _effective = [];

    /// <summary>
    /// Returns the directory with all settings of the application that a path or glob belongs to, such as <c>/config/shop</c>.
    /// It is <see cref="Root"/> if no application is named, and null for a path elsewhere.
    /// </summary>
    public static string? FindApplication(string glob)
    {
        if (!DoozerPath.IsAtOrBelow(glob, Root))
        {
            return null;
        }

        if (glob.Split('/') is [_, _, var application, _, ..] && !application.AsSpan().ContainsAny('*', '?'))
        {
            return $"{Root}/{application}";
        }

        return Root;
    }

    /// <summary>Returns a glob that matches every spelling of a path, or null if the path is no valid setting.</summary>
    public static string? FindGlob(string path)
    {
        if (!IsSetting(path))
        {
            return null;
        }

        return DoozerPath.Parent(path) == Root ? $"{Root}/*" : $"{FindApplication(path)}/**";
    }

    /// <summary>Describes the cause of a refusal. The caller adds its own remedy.</summary>
    public static string Describe(string path, string other) =>
        $"{path} is the same .NET setting as {other}, and an application reads only one of them";

    /// <summary>Considers a stored file. The order of the calls does not matter.</summary>
    public void Add(string path)
    {
        if (!IsSetting(path))
        {
            return;
        }

        // The configuration provider reads the files in byte order, and the last one wins.
        var setting = Identify(path);
        if (string.CompareOrdinal(path, _effective.GetValueOrDefault(setting)) > 0)
        {
            _effective[setting] = path;
        }
    }

    /// <summary>Returns the file that applications read for the setting at a path, or null if there is no other.</summary>
    public string? FindOther(string path)
    {
        if (IsSetting(path) && _effective.TryGetValue(Identify(path), out var effective) && effective != path)
        {
            return effective;
        }

        return null;
    }

    /// <summary>Returns a value that all spellings of a setting have in common. Its key is in upper case.</summary>
    public static (string Application, string Key) Identify(string path)
    {
        var application = FindApplication(path)!;
        return (application, SettingFormat.KeyOf(application, path).ToUpperInvariant());
    }

    private static bool IsSetting(string path) => path != Root && DoozerPath.IsAtOrBelow(path, Root) && DoozerPath.IsValid(path);
}
