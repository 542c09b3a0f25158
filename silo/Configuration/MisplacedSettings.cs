using Orleans.Doozer.Operations.Console;

namespace Doozer.Silo;

/// <summary>
/// Detects settings that are meant for doozerd but that it does not read: in a variable whose name merely contains DOOZER, in a
/// misspelled section, or in another file.
/// </summary>
internal static class MisplacedSettings
{
    private static readonly string[] Sections = [SiloConfiguration.Section];
    private static readonly string[] OwnFiles = [Path.GetFileNameWithoutExtension(SiloConfiguration.FileName), "doozerd"];
    private static readonly string[] GenericFiles = ["settings", "config"];
    private static readonly string[] Files = [.. OwnFiles, .. GenericFiles];

    // Editors append .txt. A backup copy, such as appsettings.json.bak, is not meant to be read.
    private static readonly string[] Extensions = [".json", ".jsonc", ".txt"];

    /// <summary>Describes each variable that resembles a setting but lacks the exact prefix.</summary>
    public static IEnumerable<Doubt> OfVariables(IEnumerable<(string Name, string Value)> variables) =>
        from variable in variables
        where !variable.Name.StartsWith(SettingNames.Prefix, StringComparison.OrdinalIgnoreCase)
            && !SettingNames.IsForeign(variable.Name, variable.Value)
        let setting = SimilarNames.FindSetting(variable.Name, Enum.GetNames<Setting>())
        where setting is not null
        select new Doubt(
            $"{variable.Name} is not known; did you mean {Enum.Parse<Setting>(setting).Variable()}?",
            SettingNames.IsVital(variable.Name));

    /// <summary>Describes each misnamed or misplaced section of appsettings.json.</summary>
    public static IEnumerable<Doubt> OfSections(string directory)
    {
        foreach (var section in SiloConfiguration.ReadFile(directory).GetChildren())
        {
            var isOwnSection = section.Key.Equals(SiloConfiguration.Section, StringComparison.OrdinalIgnoreCase);
            if (!isOwnSection
                && Spelling.FindNearest(section.Key, Sections) is not null
                && section.GetChildren().Any(child => SettingNames.Find(child.Key) is not null))
            {
                yield return new(
                    $"the section \"{section.Key}\" in {SiloConfiguration.FileName} is not read; "
                        + $"did you mean \"{SiloConfiguration.Section}\"?",
                    HasVitalKey(section));
            }

            // Other top-level keys may belong to another program.
            if (SettingNames.Find(section.Key) is Setting.Attach or Setting.BootUri)
            {
                yield return new($"{section.Key} in {SiloConfiguration.FileName} is not read there; "
                    + $"move it into the section \"{SiloConfiguration.Section}\"");
            }

            // A misplaced brace nests the section inside another one.
            if (!isOwnSection && FindList(section) is { } nested)
            {
                yield return new($"{nested} in {SiloConfiguration.FileName} is not read there; "
                    + $"move the section \"{SiloConfiguration.Section}\" to the top level, beside \"{section.Key}\"");
            }
        }
    }

    /// <summary>Describes each other file that has a "Doozer" section. A file that may belong to an application in the same
    /// directory is not a mistake for certain, so it must not keep the node from starting.</summary>
    public static IEnumerable<(Doubt Doubt, bool IsMistake)> OfFiles(string directory)
    {
        // Examples: appsettings.Production.json, Appsettings.json, appsettings.json.txt and doozerd.json.
        string[] files = Directory.Exists(directory)
            ? [.. Directory.GetFiles(directory).Select(file => Path.GetFileName(file))]
            : [];

        // A case-insensitive file system finds appsettings.json under any capitalization.
        var isAnySpellingRead = !files.Contains(SiloConfiguration.FileName)
            && File.Exists(Path.Combine(directory, SiloConfiguration.FileName));
        var comparison = isAnySpellingRead ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        foreach (var file in files.Order(StringComparer.Ordinal))
        {
            if (!file.Equals(SiloConfiguration.FileName, comparison)
                && (IsMisspelled(file) || HasSettingsFileName(file))
                && HasSection(directory, file))
            {
                var remedy = $"move its \"{SiloConfiguration.Section}\" section to {SiloConfiguration.FileName}";
                yield return MayBelongToApplication(directory, file)
                    ? (new($"{file} is not read; if it is meant for doozerd, {remedy}"), false)
                    : (new($"{file} is not read; {remedy}", HasVitalKey(directory, file)), true);
            }
        }
    }

    private static bool HasVitalKey(IConfigurationSection section) =>
        section.GetChildren().Any(child => SettingNames.IsVital(child.Path));

    private static bool HasVitalKey(string directory, string file)
    {
        try
        {
            return HasVitalKey(SiloConfiguration.ReadFile(directory, file).GetSection(SiloConfiguration.Section));
        }
        catch (SettingsException)
        {
            // The syntax error may hide such a key.
            return true;
        }
    }

    private static bool HasSettingsFileName(string file) =>
        Extensions.Contains(Path.GetExtension(file), StringComparer.OrdinalIgnoreCase)
        && Spelling.FindNearest(file.Split('.')[0], Files) is not null;

    /// <summary>
    /// Determines whether a file has a generic name, or is an appsettings.ENVIRONMENT.json without a node's settings.
    /// </summary>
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

    /// <summary>Finds the key of a node list or boot URI in a "Doozer" section at any depth, or null.</summary>
    private static string? FindList(IConfigurationSection within) =>
        within.AsEnumerable().Select(entry => entry.Key).FirstOrDefault(key =>
            key.Split(':') is [.., var parent, var name]
            && parent.Equals(SiloConfiguration.Section, StringComparison.OrdinalIgnoreCase)
            && SettingNames.Find(name) is Setting.Attach or Setting.BootUri);

    /// <summary>
    /// Determines whether a name is within two edits of appsettings.json. A longer name, or one that does not end in a letter,
    /// such as appsettings.json~, is a backup copy.
    /// </summary>
    private static bool IsMisspelled(string file) =>
        file.Length - SiloConfiguration.FileName.Length is >= -2 and <= 1 && char.IsLetter(file[^1])
        && Spelling.EditDistance(Spelling.Normalize(file), Spelling.Normalize(SiloConfiguration.FileName)) <= 2;

    /// <summary>Determines whether a file has a "Doozer" section, even if the file has a syntax error.</summary>
    private static bool HasSection(string directory, string file)
    {
        try
        {
            return SiloConfiguration.ReadFile(directory, file).GetSection(SiloConfiguration.Section).Exists();
        }
        catch (SettingsException)
        {
            return File.ReadAllText(Path.Combine(directory, file))
                .Contains($"\"{SiloConfiguration.Section}\"", StringComparison.OrdinalIgnoreCase);
        }
    }
}
