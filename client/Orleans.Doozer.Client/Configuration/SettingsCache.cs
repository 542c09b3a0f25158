using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>Caches the latest settings of one source in a local file. Errors go to <paramref name="report"/>.</summary>
internal sealed class SettingsCache(string path, SettingsOrigin origin, Action<string> report)
{
    /// <summary>No setting has an empty key, and the file stays a flat object that earlier versions can read.</summary>
    private const string OriginKey = "";

    /// <summary>Returns the cached settings, or null if the file is missing, unreadable or from another source.</summary>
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

            // Earlier versions recorded no origin. Their copy must still start an application that is upgraded during an outage.
            var saved = stored.Remove(OriginKey, out var text) && text is not null ? SettingsOrigin.Parse(text) : origin;
            if (!origin.IsSameSource(saved))
            {
                report($"The copy of the settings in {path} is ignored, because it was saved from {saved}, not from {origin}. "
                    + "Give each source its own LastCopy file.");
                return null;
            }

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
        try
        {
            using var file = new DurableFile($"{path}.{Environment.ProcessId}");
            var stored = new Dictionary<string, string?>(settings) { [OriginKey] = origin.ToString() };
            JsonSerializer.Serialize(file.Content, stored, SettingsJson.Default.DictionaryStringString);
            file.Commit(path);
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
