using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Orleans.Timers;

#pragma warning disable CA2007 // Orleans' reminder registry must be called on a grain's scheduler.

namespace Orleans.Doozer;

/// <summary>Runs the steps that erase one grain from all of a silo's Doozer providers.</summary>
/// <remarks>
/// Every refusal precedes the first change. A repetition after a failure must still find what is left, so the streams precede the
/// states, from which the caller may have listed them, and no purge depends on a file that an attempt deletes.
/// </remarks>
/// <param name="caller">The calling activation.</param>
/// <param name="grain">The grain to erase, which may be the caller's own.</param>
/// <param name="options">The caller's options.</param>
internal sealed class GrainErasure(IGrainContext caller, GrainId grain, GrainErasureOptions options)
{
    private readonly IServiceProvider _services = caller.ActivationServices;
    private readonly GrainDirectories _directories = new(caller.ActivationServices, grain);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var providers = await PrepareAsync(cancellationToken);
        if (caller.GrainId == grain)
        {
            ErasedActivation.Retire(caller);
        }

        foreach (var provider in providers)
        {
            await provider.DiscardAsync(cancellationToken);
        }

        await UnregisterRemindersAsync();
        await _directories.DeleteFilesAsync(cancellationToken);

        // An activation that has started since the first check may have read the states.
        await RequireNoOtherActivationAsync();
        if (await _directories.TryPurgeAsync(cancellationToken) is { } kept)
        {
            throw ErasureRefusal.Create($"{kept} was written during the erasure", "Repeat the call");
        }

        foreach (var provider in providers)
        {
            await provider.CompleteAsync(cancellationToken);
        }
    }

    private async Task<List<IEventErasure>> PrepareAsync(CancellationToken cancellationToken)
    {
        var eraser = _services.GetService<IEventEraser>();
        if (eraser is null && options.Streams.Count > 0)
        {
            throw ErasureRefusal.Create("this silo has no Doozer stream provider", "List only the streams of such a provider");
        }

        if (eraser is null && _directories.IsEmpty)
        {
            throw ErasureRefusal.Create(
                "this silo has no Doozer grain storage, reminders or streams", "Erase it in its own provider");
        }

        await RequireFinishedCopyAsync(cancellationToken);
        await RequireNoOtherActivationAsync();
        List<IEventErasure> providers = [];
        if (eraser is not null)
        {
            providers = await eraser.PrepareAsync(grain, options, cancellationToken);
        }

        var clients = _directories.Clients.Concat(providers.SelectMany(static provider => provider.Clients)).Distinct();
        await Task.WhenAll(clients.Select(client => client.RequirePurgePermissionAsync(cancellationToken)));
        return providers;
    }

    // A later pass of an unfinished copy would bring the grain back.
    private async Task RequireFinishedCopyAsync(CancellationToken cancellationToken)
    {
        foreach (var storage in _services.GetServices<RegisteredStorage>())
        {
            if (_services.GetKeyedService<IGrainStorage>(storage.Name) is IGatedStorage moved)
            {
                await moved.PassGateAsync(cancellationToken);
            }
        }
    }

    // Only an activation itself can reject its further writes. The directory's answer can be cached, so the silos are asked.
    private async Task RequireNoOtherActivationAsync()
    {
        if (caller.GrainId == grain)
        {
            return;
        }

        var grains = _services.GetRequiredService<IGrainFactory>();
        if (await grains.GetGrain<IManagementGrain>(0).GetGrainActivationCount((GrainReference)grains.GetGrain(grain)) > 0)
        {
            throw ErasureRefusal.Create("it is active", "Call EraseGrainAsync in that grain");
        }
    }

    // Deleting a reminder's file would not stop its timer until the next refresh of the table.
    private async Task UnregisterRemindersAsync()
    {
        if (_services.GetService<RegisteredReminders>() is null)
        {
            return;
        }

        var registry = _services.GetRequiredService<IReminderRegistry>();
        foreach (var reminder in await registry.GetReminders(grain))
        {
            await registry.UnregisterReminder(grain, reminder);
        }
    }
}
