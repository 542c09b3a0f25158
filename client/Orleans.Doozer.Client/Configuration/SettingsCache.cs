using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>Caches the latest settings of one source in a local file. Errors go to <paramref name="report"/>.</summary>
internal sealed class SettingsCache(string path, SettingsOrigin origin, Action<string> report)
{
    /// <summary>No setting has an empty key, and the file stays a flat object that earlier versions can read.</summary>
    private const string OriginKey = "";

    private readonly Lock _fileLock = new();
    private volatile Copy? _latest;
    private volatile string? _problem;

    /// <summary>Gets why the last save failed, or null if it did not.</summary>
    public string? Problem => _problem;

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

            _latest = new(settings, saved.Version);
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

    /// <summary>Returns the copy's settings if an empty store must not erase them, because it may never have had them.</summary>
    public Dictionary<string, string?>? FindSettingsToKeep(SettingsVersion emptyStore)
    {
        if (_latest is { Settings.Count: > 0 } copy && !emptyStore.Follows(copy.Version))
        {
            return copy.Settings;
        }

        return null;
    }

    /// <summary>Replaces the file atomically: a reader sees the old or the new settings, even after a power failure.</summary>
    public Task SaveAsync(Dictionary<string, string?> settings, SettingsVersion? version = null)
    {
        _latest = new(settings, version);
        return SaveLatestAsync();
    }

    /// <summary>Repeats a failed save at an interval, because the settings may not change again for months.</summary>
    public async Task RetryFailedSavesAsync(TimeSpan interval, TimeProvider time, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (_problem is not null)
            {
                await SaveLatestAsync().ConfigureAwait(false);
            }

            await Task.Delay(interval, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task SaveLatestAsync() =>
        Task.Factory.StartNew(SaveLatest, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void SaveLatest()
    {
        lock (_fileLock)
        {
            try
            {
                Write(_latest!);
                _problem = null;
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                var isNew = _problem is null;
                var failure = $"is stale, because it cannot be written: {exception.Message.TrimEnd('.')}; "
                    + "check the disk, or set LastCopy to a writable path";
                _problem = $"the copy of the settings in {path} {failure}";
                if (isNew)
                {
                    report($"The copy of the settings in {path} {failure}.");
                }
            }
        }
    }

    private void Write(Copy copy)
    {
        var temporaryPath = Path.GetFullPath($"{path}.{Environment.ProcessId}");
        Directory.CreateDirectory(Path.GetDirectoryName(temporaryPath)!);
        using var file = new DurableFile(temporaryPath);
        var saved = origin with { Version = copy.Version };
        var stored = new Dictionary<string, string?>(copy.Settings) { [OriginKey] = saved.Format() };
        JsonSerializer.Serialize(file.Content, stored, SettingsJson.Default.DictionaryStringString);
        file.Commit(path);
    }

    private sealed record Copy(Dictionary<string, string?> Settings, SettingsVersion? Version);
}

[JsonSourceGenerationOptions(WriteIndented = true)]
[JsonSerializable(typeof(Dictionary<string, string?>))]
internal sealed partial class SettingsJson : JsonSerializerContext;
