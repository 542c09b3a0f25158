using System.Text.Json;

namespace Doozer.Silo;

/// <summary>
/// Reads the "Doozer" and "Logging" sections of appsettings.json. Other sections are ignored, because doozerd may be started in
/// an application's directory.
/// </summary>
internal static class SiloConfiguration
{
    public const string FileName = "appsettings.json";
    public const string Section = "Doozer";
    private const string Logging = "Logging";

    /// <summary>Adds the file's "Logging" section and variables such as DOOZER_Logging__LogLevel__Default.</summary>
    public static T AddLogging<T>(T configuration, string directory)
        where T : IConfigurationBuilder
    {
        var variables = new ConfigurationBuilder().AddEnvironmentVariables(Setting.Prefix).Build();
        configuration
            .AddInMemoryCollection(ReadFile(directory).GetSection(Logging).AsEnumerable().Where(entry => !IsWrongLevel(entry)))
            .AddInMemoryCollection(variables.GetSection(Logging).AsEnumerable().Where(entry => !IsWrongLevel(entry)));
        return configuration;
    }

    /// <summary>Describes each invalid log level. Passing one to .NET would terminate the process.</summary>
    public static IEnumerable<string> DescribeLevels(IEnumerable<KeyValuePair<string, string?>> entries) =>
        entries.Where(IsWrongLevel).Select(entry =>
            $"{entry.Key}: '{entry.Value}' is not a log level; use one of {string.Join(", ", Enum.GetNames<LogLevel>())}");

    /// <summary>Determines whether a key configures logging.</summary>
    public static bool IsForLogging(string key) => key.StartsWith(Logging + ":", StringComparison.OrdinalIgnoreCase);

    public static Setting? FindSetting(string key) => SimilarNames.FindExact(key, Setting.OfDoozerd, setting => setting.Key!);

    /// <summary>Determines whether a key is that of the node list or the boot URI.</summary>
    public static bool NamesPeers(string key) => FindSetting(key) == Setting.Peers || FindSetting(key) == Setting.BootUri;

    /// <summary>Reads a settings file in a directory. A missing file is empty.</summary>
    /// <exception cref="SettingsException">The file is not valid JSON.</exception>
    public static IConfigurationRoot ReadFile(string directory, string name = FileName)
    {
        try
        {
            return new ConfigurationBuilder().AddJsonFile(Path.Combine(directory, name), optional: true).Build();
        }
        catch (InvalidDataException exception)
        {
            // JsonException counts lines from 0, and editors count from 1.
            var cause = exception.GetBaseException();
            var line = cause is JsonException { LineNumber: { } number } ? $", line {number + 1}" : "";
            throw new SettingsException($"{Path.Combine(directory, name)}{line}: {cause.Message.Split(" LineNumber:")[0]}");
        }
    }

    /// <summary>Describes an appsettings.json that has no effect because it is outside the working directory.</summary>
    /// <param name="elsewhere">The directory to check.</param>
    /// <param name="directory">The working directory.</param>
    /// <returns>The warning, or null if there is no such file with a "Doozer" section.</returns>
    public static string? FindOverlooked(string elsewhere, string directory)
    {
        var file = Path.GetFullPath(Path.Combine(elsewhere, FileName));
        try
        {
            return file != Path.GetFullPath(Path.Combine(directory, FileName)) && ReadFile(elsewhere).GetSection(Section).Exists()
                ? $"{file} is not read: start doozerd in that directory, or move the file to {directory}" : null;
        }
        catch (SettingsException)
        {
            // doozerd does not use this file, so its syntax errors do not matter.
            return null;
        }
    }

    private static bool IsWrongLevel(KeyValuePair<string, string?> entry) =>
        IsForLogging(entry.Key)
        && entry.Key.Contains(":LogLevel:", StringComparison.OrdinalIgnoreCase)
        && !string.IsNullOrEmpty(entry.Value)
        && !Enum.TryParse<LogLevel>(entry.Value, ignoreCase: true, out _);
}
