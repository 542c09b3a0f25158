namespace Orleans.Doozer.ClientSimulation;

/// <summary>An entry that was deleted while earlier entries blocked it is not granted the lock.</summary>
internal sealed class GrantCheck(World world)
{
    // Without a fault, a list's wait ends and a new watch delivers a change within this time.
    private static readonly TimeSpan WatchDelay = TimeSpan.FromSeconds(0.6);

    /// <summary>Checks a grant whose entry was deleted at the given time.</summary>
    public void GrantedAfterDeletion(Holder holder, TimeSpan deletedAt)
    {
        var changes = world.Log.Changes.FindAll(change => change.Path.StartsWith(holder.Path + "/", StringComparison.Ordinal));
        var deletion = changes.First(change => change.Path == holder.Entry && change.Kind == DoozerEventKind.Delete).Revision;
        var before = world.Log.TransactionEnds.Where(end => end < deletion).Max();
        var blockers = changes.GroupBy(change => change.Path)
            .Where(file => file.First().Revision < holder.Lock.Token)
            .Where(file => !holder.IsShared || !file.Key.Contains($"/{LockFile.Shared}/", StringComparison.Ordinal))
            .Where(file => !file.Any(change => change.Kind == DoozerEventKind.Delete && change.Revision <= before))
            .ToList();
        if (blockers.Count < holder.Places)
        {
            return;
        }

        // As documented, a release marker grants an exclusive lock while the report of the deletion is still in transit.
        var hasMarker = holder is { IsShared: false, Places: 1 }
            && blockers.Exists(file => file.Any(change => change.Value.Span.SequenceEqual(LockQueueFiles.Released.Span)));
        var isInTransit = world.Now - deletedAt < WatchDelay
            || holder.Machine.LastFault >= deletedAt || world.LastClusterFault >= deletedAt;
        if (hasMarker && isInTransit)
        {
            world.Count("markers that overtook a deletion");
            return;
        }

        world.Fail(nameof(GrantCheck), $"{holder} was granted the lock, although its entry was deleted while it waited");
    }
}
