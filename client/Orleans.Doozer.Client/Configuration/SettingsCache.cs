using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>Caches the latest settings in a local file. Read and write errors go to <paramref name="report"/>.</summary>
internal sealed class SettingsCache(string path, Action<string> report)
{
    /// <summary>Returns the cached settings, or null if the file is missing or unreadable.</summary>
    public Dictionary<string, string?>? Read()
    {
        if (!File.Exists(path))
        {
            return null;
        }

        try
        {
            var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
            var stored = JsonSerializer.Deserialize(File.ReadAllBytes(path), SettingsJson.Default.DictionaryStringString)
                ?? throw new JsonException("it is null");
            foreach (var (key, value) in stored)
            {
                settings[key] = value;
            }

            return settings;
        }
        catch (JsonException exception)
        {
            report($"The copy of the settings in {path} is damaged and is ignored: {exception.Message}");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            report($"The copy of the settings in {path} cannot be read and is ignored: {exception.Message}");
        }

        return null;
    }

    /// <summary>Replaces the file atomically: a reader sees the old or the new settings, even after a power failure.</summary>
    public Task SaveAsync(Dictionary<string, string?> settings) => Task.Factory.StartNew(
        () => Save(settings), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Save(Dictionary<string, string?> settings)
    {
        var temporaryPath = $"{path}.{Environment.ProcessId}";
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
            {
                options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            }

            using (var file = new FileStream(temporaryPath, options))
            {
                JsonSerializer.Serialize(file, settings, SettingsJson.Default.DictionaryStringString);
                file.Flush(flushToDisk: true);
            }

            File.Move(temporaryPath, path, overwrite: true);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            report($"The copy of the settings in {path} is stale, because it cannot be written: {exception.Message}");
        }
    }
}

[JsonSourceGenerationOptions(WriteIndented = true)]
[JsonSerializable(typeof(Dictionary<string, string?>))]
internal sealed partial class SettingsJson : JsonSerializerContext;
