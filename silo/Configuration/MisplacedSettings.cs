using Orleans.Doozer.Operations.Console;
using static Doozer.Silo.SiloConfiguration;

namespace Doozer.Silo;

/// <summary>
/// Detects settings that are meant for doozerd but that it does not read: in a variable without the exact prefix, in another
/// section, or in another file.
/// </summary>
internal static class MisplacedSettings
{
    // A file that is nearer to one of the last two names belongs to an application.
    private static readonly string[] Stems = ["appsettings", "doozerd", "settings", "config"];

    // Editors append .txt. A backup copy, such as appsettings.json.bak, is not meant to be read.
    private static readonly string[] Extensions = [".json", ".jsonc", ".txt"];

    /// <summary>Examines the variables that lack the exact prefix, appsettings.json, and the files beside it.</summary>
    public static IEnumerable<Doubt> Find(
        IEnumerable<KeyValuePair<string, string?>> variables, IConfiguration file, string directory) =>
        OfVariables(variables)
            .Concat(file.GetChildren().Where(section => !IsSection(section.Key)).SelectMany(OfSection))
            .Concat(OfFiles(directory));

    private static IEnumerable<Doubt> OfVariables(IEnumerable<KeyValuePair<string, string?>> variables) =>
        from variable in variables
        let setting = SimilarNames.FindSetting(variable.Key, Setting.OfDoozerd, setting => setting.Key!)
        where setting is not null
        select new Doubt($"{variable.Key} is not known; did you mean {setting.Variable}?", SimilarNames.IsVital(variable.Key));

    private static IEnumerable<Doubt> OfSection(IConfigurationSection section)
    {
        if (Spelling.FindNearest(section.Key, [Section]) is not null && HasSetting(section))
        {
            yield return new(
                $"the section \"{section.Key}\" in {FileName} is not read; did you mean \"{Section}\"?", HasVitalKey(section));
        }

        // A misplaced brace moves the peers to the top level, or nests their section. Other keys may belong to another program.
        var misplaced = section.AsEnumerable().Select(entry => entry.Key.Split(':'))
            .FirstOrDefault(path => (path.Length == 1 || IsSection(path[^2])) && NamesPeers(path[^1]));
        if (misplaced is not null)
        {
            yield return new(
                $"{string.Join(':', misplaced)} in {FileName} is not read; move it into the top-level section \"{Section}\"");
        }
    }

    private static bool IsSection(string key) => key.Equals(Section, StringComparison.OrdinalIgnoreCase);

    private static bool HasSetting(IConfiguration section) => section.GetChildren().Any(key => FindSetting(key.Key) is not null);

    private static bool HasVitalKey(IConfiguration section) => section.GetChildren().Any(key => SimilarNames.IsVital(key.Path));

    private static IEnumerable<Doubt> OfFiles(string directory)
    {
        var files = Directory.Exists(directory) ? new DirectoryInfo(directory).GetFiles().Select(file => file.Name) : [];

        // A case-insensitive file system finds appsettings.json under any capitalization.
        var isAnySpellingRead = !files.Contains(FileName) && File.Exists(Path.Combine(directory, FileName));
        return files.Except([FileName], isAnySpellingRead ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal)
            .Where(HasSimilarName).Order(StringComparer.Ordinal).Select(file => OfFile(directory, file)).OfType<Doubt>();
    }

    // Examples: appsettings.Production.json, appsettings.json.txt, doozerd.json and appsetings.josn, but not appsettings.json~.
    private static bool HasSimilarName(string file)
    {
        var isMisspelled = file.Length - FileName.Length is >= -2 and <= 1 && char.IsLetter(file[^1])
            && Spelling.EditDistance(Spelling.Normalize(file), Spelling.Normalize(FileName)) <= 2;
        return isMisspelled || (Extensions.Contains(Path.GetExtension(file), StringComparer.OrdinalIgnoreCase)
            && Spelling.FindNearest(file.Split('.')[0], Stems) is "appsettings" or "doozerd");
    }

    private static Doubt? OfFile(string directory, string file)
    {
        var text = $"{file} is not read; move its \"{Section}\" section to {FileName}";
        try
        {
            var section = ReadFile(directory, file).GetSection(Section);

            // An application in the same directory may keep its own keys in the file of an environment.
            var isApplications = file.Split('.') is ["appsettings", _, .., "json"] && !HasSetting(section);
            var isVital = HasVitalKey(section);
            return isVital || (section.Exists() && !isApplications) ? new(text, isVital) : null;
        }
        catch (SettingsException)
        {
            // The syntax error may hide a vital setting.
            var content = File.ReadAllText(Path.Combine(directory, file));
            return content.Contains($"\"{Section}\"", StringComparison.OrdinalIgnoreCase) ? new(text, IsFatal: true) : null;
        }
    }
}
