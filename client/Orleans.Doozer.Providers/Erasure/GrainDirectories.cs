using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Doozer;

/// <summary>The directories of one grain in all of a silo's Doozer storages, and in its Doozer reminder table.</summary>
internal sealed class GrainDirectories(IServiceProvider services, GrainId grain)
{
    private readonly List<GrainDirectory> _directories = [.. List(services, grain)];

    public bool IsEmpty => _directories.Count == 0;

    public IEnumerable<IDoozer> Clients => _directories.Select(static directory => directory.Doozer);

    public Task DeleteFilesAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_directories.Select(directory => directory.DeleteFilesAsync(cancellationToken)));

    /// <summary>Deletes the markers of the cleared states, and purges the directories, unless they have another file.</summary>
    /// <returns>The path of that file, or null after the purge.</returns>
    public async Task<string?> TryPurgeAsync(CancellationToken cancellationToken)
    {
        foreach (var directory in _directories)
        {
            if (await directory.DeleteMarkersAsync(cancellationToken).ConfigureAwait(false) is { } kept)
            {
                return kept;
            }
        }

        foreach (var (doozer, path) in _directories)
        {
            await doozer.PurgeAsync(path, cancellationToken).ConfigureAwait(false);
        }

        return null;
    }

    private static IEnumerable<GrainDirectory> List(IServiceProvider services, GrainId grain)
    {
        var serviceId = services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
        foreach (var storage in services.GetServices<RegisteredStorage>())
        {
            var state = new StateFiles(serviceId, storage.Name).Of(grain, "state");
            yield return new(storage.Store.GetClient(services), DoozerPath.Parent(state));
        }

        foreach (var reminders in services.GetServices<RegisteredReminders>())
        {
            yield return new(reminders.Store.GetClient(services), new ReminderFiles(serviceId).Of(grain));
        }
    }
}
