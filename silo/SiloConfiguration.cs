using System.Text.Json;

namespace Doozer.Silo;

/// <summary>The file appsettings.json, of which the sections "Doozer" and "Logging" are doozerd's. The rest is another program's: doozerd may be started where an
/// application lies.</summary>
internal static class SiloConfiguration
{
    public const string FileName = "appsettings.json";
    public const string Section = "Doozer";
    private const string Logging = "Logging";

    /// <summary>Adds what it says about logging, and variables such as DOOZER_Logging__LogLevel__Default.</summary>
    public static T AddLogging<T>(T configuration, string directory)
        where T : IConfigurationBuilder
    {
        var variables = new ConfigurationBuilder().AddEnvironmentVariables(SettingNames.Prefix).Build();
        configuration
            .AddInMemoryCollection(ReadFile(directory).GetSection(Logging).AsEnumerable().Where(entry => !IsWrongLevel(entry)))
            .AddInMemoryCollection(variables.GetSection(Logging).AsEnumerable().Where(entry => !IsWrongLevel(entry)));
        return configuration;
    }

    /// <summary>A sentence for each level of the log that is none. .NET would end the process at it.</summary>
    /// <param name="entries">Keys and their values.</param>
    public static IEnumerable<string> DescribeLevels(IEnumerable<KeyValuePair<string, string?>> entries) =>
        entries.Where(IsWrongLevel).Select(entry => $"{entry.Key}: '{entry.Value}' is not a log level; use one of {string.Join(", ", Enum.GetNames<LogLevel>())}");

    /// <summary>Whether a variable, without its prefix, is about logging.</summary>
    public static bool IsForLogging(string variable) => variable.StartsWith(Logging + "__", StringComparison.OrdinalIgnoreCase);

    /// <summary>The file of a directory, or another one there; empty when there is none.</summary>
    /// <exception cref="SettingsException">It is no JSON.</exception>
    public static IConfigurationRoot ReadFile(string directory, string name = FileName)
    {
        try
        {
            return new ConfigurationBuilder().AddJsonFile(Path.Combine(directory, name), optional: true).Build();
        }
        catch (InvalidDataException exception)
        {
            // JSON counts its lines from 0, and people from 1.
            var cause = exception.GetBaseException();
            var line = cause is JsonException { LineNumber: { } number } ? $", line {number + 1}" : "";
            throw new SettingsException($"{Path.Combine(directory, name)}{line}: {cause.Message.Split(" LineNumber:")[0]}");
        }
    }

    /// <summary>Says of a file that somebody put into another directory than the working directory, which would have no effect.</summary>
    /// <param name="elsewhere">That directory.</param>
    /// <param name="directory">The working directory.</param>
    /// <returns>Null when there is none with settings for doozerd.</returns>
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
            // Whoever wrote that file, doozerd is not its reader.
            return null;
        }
    }

    private static bool IsWrongLevel(KeyValuePair<string, string?> entry) => entry.Key.StartsWith(Logging + ":", StringComparison.OrdinalIgnoreCase)
        && entry.Key.Contains(":LogLevel:", StringComparison.OrdinalIgnoreCase) && !string.IsNullOrEmpty(entry.Value) && !Enum.TryParse<LogLevel>(entry.Value, ignoreCase: true, out _);
}
