using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// Lets a group of processes start together and finish together. The group waits for a crashed process only until its lease
/// expires. The same group can use the barrier for any number of rounds.
/// </summary>
/// <param name="doozer">The store.</param>
/// <param name="directory">The barrier's directory, which must contain nothing else.</param>
/// <param name="count">The number of processes.</param>
public sealed class DoubleBarrier(IDoozer doozer, string directory, int count)
{
    // These are kept for each client, because a caller may create another barrier object for its next attempt.
    private static readonly ConditionalWeakTable<IDoozer, ConcurrentDictionary<LeaseId, bool>> LostLeasesByClient = [];

    // The entries of calls that did not pass. They end with their lease, here and in the store.
    private static readonly ConditionalWeakTable<IDoozerLease, AbandonedEntries> AbandonedByLease = [];

    private ConcurrentDictionary<LeaseId, bool> LostLeases => LostLeasesByClient.GetValue(doozer, static _ => new());

    private string Members => directory + "/member";

    private string Ready => directory + "/ready";

    /// <summary>Waits until all processes have entered.</summary>
    /// <param name="lease">This process's lease, from <see cref="IDoozer.TakeLeaseAsync"/>.</param>
    /// <param name="cancellationToken">
    /// Cancels the wait. The process's entry remains, and the next call with the same lease resumes it. Until then, the entry
    /// counts for the group, so dispose the lease to withdraw it. Concurrent calls count separately.
    /// </param>
    /// <returns>The entry to pass to <see cref="LeaveAsync"/>.</returns>
    /// <exception cref="DoozerException">
    /// The lease has ended (<see cref="DoozerErrorCode.LeaseEnded"/>). Enter again with a new one, and with a timeout: if the
    /// group has passed in the meantime, the new entry waits for the next round.
    /// </exception>
    public async Task<Revision> EnterAsync(IDoozerLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost, cancellationToken);
        var abandoned = AbandonedByLease.GetValue(lease, static _ => new());
        var entry = abandoned.Take(directory) ?? new(directory);
        try
        {
            await RevokeLostLeasesAsync(wait.Token).ConfigureAwait(false);
            var place = await FindAsync(entry, wait.Token).ConfigureAwait(false)
                ?? await AppendAsync(entry, lease, wait.Token).ConfigureAwait(false);
            await doozer.WaitUntilAsync(Ready, () => TryPassAsync(place, wait.Token), wait.Token).ConfigureAwait(false);
            entry = null;
            return place;
        }
        catch (OperationCanceledException) when (lease.Lost.IsCancellationRequested || cancellationToken.IsCancellationRequested)
        {
            // The write observes the lease directly, so it can fail before the linked source is canceled.
            cancellationToken.ThrowIfCancellationRequested();
            throw CreateLeaseEnded();
        }
        finally
        {
            if (entry?.Appending is not null)
            {
                OpenInBackground(entry, lease);
                abandoned.Add(entry);
            }

            if (lease.Lost.IsCancellationRequested)
            {
                LostLeases[lease.Id] = true;
            }
        }
    }

    /// <summary>Waits until all processes of this round have left.</summary>
    public async Task LeaveAsync(Revision place, CancellationToken cancellationToken = default)
    {
        await doozer.Transaction().Delete(DoozerWrite.AppendedPath(Members, place))
            .CommitAsync(cancellationToken).ConfigureAwait(false);

        // All entries must go, so it is enough to watch one at a time. Processes tend to leave in the order of their arrival or
        // in the reverse order, so the newest and the oldest entry take turns: one of them is then the last to go. In a
        // random order, a waiter wakes about ln(count) times.
        var watchesNewest = false;
        await doozer.WaitWhileBlockedAsync(FindRemainingAsync, cancellationToken).ConfigureAwait(false);

        async Task<string?> FindRemainingAsync(Revision read)
        {
            // A faster process may have entered the next round already, so only the entries below the opening count.
            var opening = await ReadOpeningAsync(cancellationToken).ConfigureAwait(false);
            watchesNewest = !watchesNewest;
            return watchesNewest
                ? await FindNewestAsync(opening, read, cancellationToken).ConfigureAwait(false)
                : await FindOldestAsync(opening, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the place of an entry that an earlier call has appended, or null if the store does not have it.</summary>
    private async Task<Revision?> FindAsync(Entry entry, CancellationToken cancellationToken)
    {
        if (entry.Appending is not { } appending)
        {
            return null;
        }

        // A failure does not show whether the entry was written, and a written entry may have been deleted.
        await appending.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        var own = await doozer.WalkAsync(Members + "/*", cancellationToken: cancellationToken)
            .FirstOrDefaultAsync(member => member.Value.Span.SequenceEqual(entry.Id), cancellationToken).ConfigureAwait(false);
        return own?.Revision;
    }

    /// <summary>Appends an entry. The write outlasts a canceled wait, so that the next call can await it.</summary>
    private async Task<Revision> AppendAsync(Entry entry, IDoozerLease lease, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var appending = doozer.Transaction().Append(Members, entry.Id, lease.Id).CommitAsync(lease.Lost);
        appending.Abandon();
        entry.Appending = appending;
        entry.HasOpener = false;
        return (await appending.WaitAsync(cancellationToken).ConfigureAwait(false)).Revision;
    }

    /// <summary>
    /// Opens the barrier if an abandoned entry has completed the group, which no waiter would notice. One check for each write is
    /// enough, because each later arrival makes its own. The next call with the lease reports any lasting failure.
    /// </summary>
    private void OpenInBackground(Entry entry, IDoozerLease lease)
    {
        if (entry.HasOpener)
        {
            return;
        }

        entry.HasOpener = true;
        var lost = lease.Lost;
        doozer.WaitUntilAsync(Ready, CheckAsync, lost).Abandon();

        // The surrounding wait only repeats the check during an outage.
        async Task<bool> CheckAsync()
        {
            if (await FindAsync(entry, lost).ConfigureAwait(false) is { } place)
            {
                await TryPassAsync(place, lost).ConfigureAwait(false);
            }

            return true;
        }
    }

    /// <summary>Deletes the entries that an outage has left in the store, so that this process does not count twice.</summary>
    private async Task RevokeLostLeasesAsync(CancellationToken cancellationToken)
    {
        foreach (var lease in LostLeases.Keys)
        {
            try
            {
                await doozer.Transaction().Delete(lease.Path).CommitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (DoozerException exception) when (exception.Code == DoozerErrorCode.AccessDenied)
            {
                // An access token may revoke the leases that it owns, so this one is gone or belongs to another client.
            }

            LostLeases.TryRemove(lease, out _);
        }
    }

    private DoozerException CreateLeaseEnded() => new(
        DoozerErrorCode.LeaseEnded,
        $"cannot enter the barrier {directory}: this process's entry has ended with its lease; enter again with a new lease "
            + "and a timeout, because the group may have passed already");

    /// <summary>Returns the revision of the latest opening, which admitted all entries below it.</summary>
    private async Task<Revision> ReadOpeningAsync(CancellationToken cancellationToken) =>
        (await doozer.StatAsync(Ready, cancellationToken: cancellationToken).ConfigureAwait(false)).Revision;

    /// <summary>Returns whether an entry is admitted, and opens the barrier if the group is complete.</summary>
    private async Task<bool> TryPassAsync(Revision place, CancellationToken cancellationToken)
    {
        var entry = DoozerWrite.AppendedPath(Members, place);
        if (await ReadOpeningAsync(cancellationToken).ConfigureAwait(false) > place)
        {
            // The group neither counts a deleted entry nor waits for it to leave.
            var own = await doozer.StatAsync(entry, cancellationToken: cancellationToken).ConfigureAwait(false);
            return own.Exists ? true : throw CreateLeaseEnded();
        }

        var members = await doozer.StatAsync(Members, cancellationToken: cancellationToken).ConfigureAwait(false);
        if (members.Length < count)
        {
            return false;
        }

        // The condition prevents a delayed write from opening the next round.
        var opened = await doozer.If(entry).Exists().Set(Ready, default).CommitAsync(cancellationToken).ConfigureAwait(false);
        return opened.Succeeded ? true : throw CreateLeaseEnded();
    }

    /// <summary>Returns the path of the oldest entry that an opening has admitted, or null if none remains.</summary>
    private async Task<string?> FindOldestAsync(Revision opening, CancellationToken cancellationToken)
    {
        var page = await doozer.ReadPageAsync(Members + "/*", after: null, limit: 1, default, cancellationToken)
            .ConfigureAwait(false);
        return page.Entries.FirstOrDefault(member => member.Revision < opening)?.Path;
    }

    /// <summary>Returns the path of the newest entry that an opening has admitted, or null if none remains.</summary>
    private async Task<string?> FindNewestAsync(Revision opening, Revision read, CancellationToken cancellationToken)
    {
        if (doozer is not ILockStore store)
        {
            // The public interface, which an application's wrapper of a client implements, cannot read backward.
            var newest = await doozer.WalkAsync(Members + "/*", cancellationToken: cancellationToken)
                .LastOrDefaultAsync(member => member.Revision < opening, cancellationToken).ConfigureAwait(false);
            return newest?.Path;
        }

        // A node that has not applied the opening might lack some of its entries.
        var from = Revision.Max(read, opening);
        var bound = DoozerWrite.AppendedPath(Members, opening)[(Members.Length + 1)..];
        var list = await store.ListBeforeAsync(Members, bound, limit: 1, from, mayWait: false, cancellationToken)
            .ConfigureAwait(false);
        return list.Names is [var name] ? DoozerPath.Combine(Members, name) : null;
    }

    /// <summary>One arrival at the barrier, which may take several calls.</summary>
    private sealed class Entry(string directory)
    {
        public string Directory => directory;

        /// <summary>Gets the value of the entry's file.</summary>
        public byte[] Id { get; } = Encoding.UTF8.GetBytes($"{Guid.NewGuid():N}");

        /// <summary>Gets or sets the latest write of that file, or null before the first.</summary>
        public Task? Appending { get; set; }

        /// <summary>Gets or sets whether a background check of the group follows that write.</summary>
        public bool HasOpener { get; set; }
    }

    /// <summary>The entries of one lease that no call awaits. It is thread-safe.</summary>
    private sealed class AbandonedEntries
    {
        private readonly Lock _lock = new();
        private readonly List<Entry> _entries = [];

        public void Add(Entry entry)
        {
            lock (_lock)
            {
                _entries.Add(entry);
            }
        }

        /// <summary>Removes and returns the first entry of a barrier, or null.</summary>
        public Entry? Take(string directory)
        {
            lock (_lock)
            {
                var first = _entries.Find(entry => entry.Directory == directory);
                _entries.RemoveAll(entry => entry == first);
                return first;
            }
        }
    }
}
