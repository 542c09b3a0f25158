using Orleans.Doozer.Operations.Console;

namespace Doozer.Silo;

/// <summary>Settings that were meant for doozerd and stand where it does not look: in a variable whose name only contains DOOZER, in a misspelt section, or in another file.</summary>
internal static class MisplacedSettings
{
    private const string Name = "DOOZER";
    private static readonly string[] Names = [$"{Name}D", Name];

    // A letter may be missing, or one too many.
    private static readonly int[] Surplus = [0, -1, 1];
    private static readonly string[] Sections = [SiloConfiguration.Section];
    private static readonly string[] OwnFiles = [Path.GetFileNameWithoutExtension(SiloConfiguration.FileName), "doozerd"];
    private static readonly string[] GenericFiles = ["settings", "config"];
    private static readonly string[] Files = [.. OwnFiles, .. GenericFiles];

    // Editors add .txt. A copy that was put aside, as appsettings.json.bak, is not meant to be read.
    private static readonly string[] Endings = [".json", ".jsonc", ".txt"];

    /// <summary>A sentence for each variable that names a setting, and is none.</summary>
    public static IEnumerable<string> OfVariables(IEnumerable<(string Name, string Value)> variables) =>
        from variable in variables
        where !variable.Name.StartsWith(SettingNames.Prefix, StringComparison.OrdinalIgnoreCase) && !SettingNames.IsForOthers(variable.Name, variable.Value)
        let setting = FindMeant(variable.Name)
        where setting is not null
        select $"{variable.Name} is not known; did you mean {setting.Value.Variable()}?";

    /// <summary>Describes each misnamed or misplaced section of appsettings.json.</summary>
    public static IEnumerable<string> OfSections(string directory)
    {
        foreach (var section in SiloConfiguration.ReadFile(directory).GetChildren())
        {
            if (!section.Key.Equals(SiloConfiguration.Section, StringComparison.OrdinalIgnoreCase) && Spelling.FindNearest(section.Key, Sections) is not null
                && section.GetChildren().Any(child => SettingNames.Find(child.Key) is not null))
            {
                yield return $"the section \"{section.Key}\" in {SiloConfiguration.FileName} is not read; did you mean \"{SiloConfiguration.Section}\"?";
            }

            // Other names at the top may be another program's.
            if (SettingNames.Find(section.Key) is Setting.Attach or Setting.BootUri)
            {
                yield return $"{section.Key} in {SiloConfiguration.FileName} is not read there; move it into the section \"{SiloConfiguration.Section}\"";
            }

            // A brace in the wrong place.
            if (!section.Key.Equals(SiloConfiguration.Section, StringComparison.OrdinalIgnoreCase) && FindList(section) is { } nested)
            {
                yield return $"{nested} in {SiloConfiguration.FileName} is not read there; move the section \"{SiloConfiguration.Section}\" to the top level, beside \"{section.Key}\"";
            }
        }
    }

    /// <summary>Describes each other file that has a "Doozer" section. A file that may belong to an application in the same
    /// directory is not a mistake for certain, so it must not keep the node from starting.</summary>
    public static IEnumerable<(string Text, bool IsMistake)> OfFiles(string directory)
    {
        // As appsettings.Production.json, Appsettings.json, appsettings.json.txt or doozerd.json.
        string[] files = Directory.Exists(directory) ? [.. Directory.GetFiles(directory).Select(file => Path.GetFileName(file))] : [];

        // Some file systems find appsettings.json under each of its spellings.
        var isAnySpellingRead = !files.Contains(SiloConfiguration.FileName) && File.Exists(Path.Combine(directory, SiloConfiguration.FileName));
        foreach (var file in files.Order(StringComparer.Ordinal))
        {
            if (!file.Equals(SiloConfiguration.FileName, isAnySpellingRead ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal)
                && (IsMisspelt(file) || (Endings.Contains(Path.GetExtension(file), StringComparer.OrdinalIgnoreCase) && Spelling.FindNearest(file.Split('.')[0], Files) is not null))
                && HasSection(directory, file))
            {
                var remedy = $"move its \"{SiloConfiguration.Section}\" section to {SiloConfiguration.FileName}";
                yield return MayBelongToApplication(directory, file)
                    ? ($"{file} is not read; if it is meant for doozerd, {remedy}", false)
                    : ($"{file} is not read; {remedy}", true);
            }
        }
    }

    /// <summary>Determines whether a file has a generic name, or is an appsettings.ENVIRONMENT.json without a node's settings.</summary>
    private static bool MayBelongToApplication(string directory, string file)
    {
        var parts = file.Split('.');
        if (Spelling.FindNearest(parts[0], Files) is { } nearest && GenericFiles.Contains(nearest))
        {
            return true;
        }

        try
        {
            return parts is ["appsettings", _, .., "json"] && SiloConfiguration.ReadFile(directory, file)
                .GetSection(SiloConfiguration.Section).GetChildren().All(child => SettingNames.Find(child.Key) is null);
        }
        catch (SettingsException)
        {
            // The syntax error may hide a list of nodes.
            return false;
        }
    }

    /// <summary>The key that names other nodes in a section for doozerd, however deep it lies; null when there is none.</summary>
    private static string? FindList(IConfigurationSection within) => within.AsEnumerable().Select(entry => entry.Key).FirstOrDefault(key =>
        key.Split(':') is [.., var parent, var name] && parent.Equals(SiloConfiguration.Section, StringComparison.OrdinalIgnoreCase) && SettingNames.Find(name) is Setting.Attach or Setting.BootUri);

    /// <summary>Whether two letters of the whole name are wrong at most. What is longer, or ends in a sign or digit as appsettings.json~ does, is a copy that was put aside.</summary>
    private static bool IsMisspelt(string file) =>
        file.Length - SiloConfiguration.FileName.Length is >= -2 and <= 1 && char.IsLetter(file[^1])
        && Spelling.Measure(Spelling.Squeeze(file), Spelling.Squeeze(SiloConfiguration.FileName)) <= 2;

    /// <summary>The setting whose name stands behind DOOZER, each with one wrong letter at most: with two, DOCKER_DATA would be one.</summary>
    private static Setting? FindMeant(string name) =>
        (from start in Enumerable.Range(0, name.Length)
         where start == 0 || !char.IsLetterOrDigit(name[start - 1]) || name.AsSpan(start).StartsWith(Name, StringComparison.OrdinalIgnoreCase)
         let text = Spelling.Squeeze(name[start..])
         from first in Names
         from surplus in Surplus
         let length = first.Length + surplus
         where text.Length > length
         let wrong = Spelling.Measure(text[..length], first)
         where wrong <= 1
         from setting in Enum.GetValues<Setting>()
         let known = Spelling.Squeeze($"{setting}")

         // Behind a word of another program, a longer name is that program's own: SHOP_DOOZER_WEB_URL.
         where start == 0 || Math.Abs(text.Length - length - known.Length) <= 1
         let more = Spelling.Measure(text[length..], known)
         where more <= 1
         orderby wrong + more
         select (Setting?)setting).FirstOrDefault();

    /// <summary>Whether a file has settings for doozerd, also when a mistake in it hides them.</summary>
    private static bool HasSection(string directory, string file)
    {
        try
        {
            return SiloConfiguration.ReadFile(directory, file).GetSection(SiloConfiguration.Section).Exists();
        }
        catch (SettingsException)
        {
            return File.ReadAllText(Path.Combine(directory, file)).Contains($"\"{SiloConfiguration.Section}\"", StringComparison.OrdinalIgnoreCase);
        }
    }
}
