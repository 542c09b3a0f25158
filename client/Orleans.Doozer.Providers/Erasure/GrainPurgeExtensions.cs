using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Doozer;

/// <summary>Erases what a grain has left in Doozer.</summary>
public static class GrainPurgeExtensions
{
    /// <summary>
    /// Erases a grain's earlier states and reminders, and its key, from all of the silo's Doozer storages and its Doozer
    /// reminder table. Clear the grain's states and unregister its reminders first.
    /// </summary>
    /// <remarks>
    /// It deletes the markers of the cleared states, and calls <see cref="PurgeExtensions.PurgeAsync"/>, whose times and
    /// permission apply. Without its marker, a state no longer rejects a duplicate activation that has never seen it. The call
    /// is idempotent, so repeat it after a failure. Events are not affected.
    /// </remarks>
    /// <param name="grain">The calling grain.</param>
    /// <param name="cancellationToken">Cancels the wait. A part may already be erased.</param>
    /// <exception cref="InvalidOperationException">
    /// The grain still has a state or a reminder, or the silo keeps neither in Doozer.
    /// </exception>
    public static async Task PurgeGrainAsync(this IGrainBase grain, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        var directories = ListDirectories(grain.GrainContext.ActivationServices, grain.GrainContext.GrainId).ToList();
        if (directories.Count == 0)
        {
            throw new InvalidOperationException(
                "The grain was not purged: this silo has no Doozer grain storage or reminders. Erase it in its own provider.");
        }

        foreach (var (doozer, directory) in directories)
        {
            await DeleteMarkersAsync(doozer, directory, cancellationToken).ConfigureAwait(false);
        }

        foreach (var (doozer, directory) in directories)
        {
            await doozer.PurgeAsync(directory, cancellationToken).ConfigureAwait(false);
        }
    }

    private static IEnumerable<(IDoozer Doozer, string Directory)> ListDirectories(IServiceProvider services, GrainId grain)
    {
        var serviceId = services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
        foreach (var storage in services.GetServices<RegisteredStorage>())
        {
            var state = new StateFiles(serviceId, storage.Name).Of(grain, "state");
            yield return (storage.Store.GetClient(services), DoozerPath.Parent(state));
        }

        foreach (var reminders in services.GetServices<RegisteredReminders>())
        {
            yield return (reminders.Store.GetClient(services), new ReminderFiles(serviceId).Of(grain));
        }
    }

    // A marker's path has the grain's key, and its expiry would write that path to the log again after the purge.
    private static async Task DeleteMarkersAsync(IDoozer doozer, string directory, CancellationToken cancellationToken)
    {
        while (await doozer.WalkAsync($"{directory}/*", default, cancellationToken)
            .ToListAsync(cancellationToken).ConfigureAwait(false) is [_, ..] files)
        {
            if (files.Find(file => !OrleansFiles.IsLeftByClear(file.Path, file.Value.Span)) is { } kept)
            {
                throw new InvalidOperationException(
                    $"The grain was not purged: {kept.Path} still exists. Clear its states and unregister its reminders first.");
            }

            foreach (var file in files)
            {
                var deletion = doozer.If(file.Path).IsAt(file.Revision).Delete(file.Path);
                await deletion.CommitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
