using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Providers;

namespace Orleans.Doozer;

/// <summary>The progress of a migration into a silo's Doozer storages.</summary>
public enum CopyStage
{
    /// <summary>The marker is invalid, or the silo lacks the permission or the key to read it.</summary>
    Unknown,

    /// <summary>No storage has a marker.</summary>
    NoMarker,

    /// <summary>A pass has written to the storages, but no last pass has succeeded.</summary>
    Unfinished,

    /// <summary>A last pass has succeeded.</summary>
    Finished,
}

/// <summary>The result of reading the marker of a migration in a silo.</summary>
/// <param name="Stage">The progress, for programs.</param>
/// <param name="Message">The finding and any remedy, for people.</param>
public sealed record CopyStatus(CopyStage Stage, string Message)
{
    /// <summary>Gets the command that deletes the marker of an unfinished copy, or null.</summary>
    internal string? DeleteCommand { get; private init; }

    /// <summary>Reads the marker from the Doozer storages of a silo.</summary>
    /// <exception cref="DoozerException">A store did not answer.</exception>
    public static async Task<CopyStatus> ReadAsync(IServiceProvider silo, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(silo);
        try
        {
            foreach (var storage in ListMarkerStorages(silo))
            {
                if (await ReadAsync(silo, storage, cancellationToken).ConfigureAwait(false) is { } status)
                {
                    return status;
                }
            }
        }
        catch (Exception exception)
            when (exception is JsonException or ValueCodecException or DoozerException { Code: DoozerErrorCode.AccessDenied })
        {
            return new(CopyStage.Unknown, $"The marker of a copy cannot be read: {exception.Message}");
        }

        return new(
            CopyStage.NoMarker,
            "The silo's Doozer storages have no marker of a copy, so they may lack the application's earlier state. If it should "
                + "have moved, stop the silos, and check the ServiceId and the data directory or the cluster's URI.");
    }

    private static IEnumerable<RegisteredStorage> ListMarkerStorages(IServiceProvider silo)
    {
        // A marker in a later storage is left over from a pass that skipped the earlier ones.
        var storages = silo.GetServices<RegisteredStorage>().ToLookup(storage => storage.Name);
        foreach (var name in MarkerFormat.OrderStorages(storages.Select(storage => storage.Key)))
        {
            yield return storages[name].Last();
        }

        // A copy of only reminders has its marker in the default storage, which the silo may keep elsewhere.
        const string Default = ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;
        if (!storages.Contains(Default) && silo.GetService<RegisteredReminders>() is { } reminders)
        {
            yield return new(Default, reminders.Store);
        }
    }

    private static async Task<CopyStatus?> ReadAsync(IServiceProvider silo, RegisteredStorage storage, CancellationToken token)
    {
        var serviceId = silo.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
        var path = new StateFiles(serviceId, storage.Name).Of(MarkerFormat.Grain, MarkerFormat.Name);
        var doozer = storage.Store.GetClient(silo);
        var file = await KnownStore.PeekAsync(() => doozer.GetAsync(path, default, token)).ConfigureAwait(false);
        if (file is null || OrleansFiles.IsCleared(path, file.Value.Span))
        {
            return null;
        }

        var keys = silo.GetRequiredService<IOptionsMonitor<DoozerGrainStorageOptions>>().Get(storage.Name).EncryptionKeys;
        var json = ValueCodec.Create(keys).Decode(path, file.Value);
        if (JsonSerializer.Deserialize(json.Span, MarkerJson.Default.MarkerRecord) is { IsSealed: true })
        {
            return new(CopyStage.Finished, "The last pass of the copy to Doozer has succeeded.");
        }

        return new(
            CopyStage.Unfinished,
            "The copy to Doozer is unfinished: no last pass has succeeded, so states may be outdated or missing. Stop all silos, "
                + "and repeat the passes, the first with overwrite, which discards what these silos wrote.")
        {
            DeleteCommand = $"doozer --store {doozer.Store} del {path} {file.Revision}",
        };
    }
}

/// <summary>A Doozer grain storage of the silo.</summary>
internal sealed record RegisteredStorage(string Name, ProviderStore Store);

/// <summary>The store of the silo's Doozer reminders.</summary>
internal sealed record RegisteredReminders(ProviderStore Store);
