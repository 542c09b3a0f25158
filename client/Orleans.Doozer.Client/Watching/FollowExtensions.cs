using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>Combines reading the current state with watching for changes.</summary>
public static class FollowExtensions
{
    /// <summary>
    /// Streams the state of all files that match a glob, initially and after each change. The stream survives outages of the
    /// cluster. It rereads the files if the history it needs is no longer retained or the store was replaced. Changes that occur
    /// while the caller processes a state are delivered together, and no state contains only a part of a transaction.
    /// </summary>
    /// <param name="doozer">The store. A wrapper of the client hides transaction boundaries, so each state is reread.</param>
    /// <param name="glob">The pattern, such as <c>/config/shop/**</c>.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    public static async IAsyncEnumerable<DoozerState> FollowAsync(
        this IDoozer doozer, string glob, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        await foreach (var (state, _) in doozer.FollowWithContinuityAsync(glob, cancellationToken).ConfigureAwait(false))
        {
            yield return state;
        }
    }

    /// <summary>Streams the states, each with whether the watch led to it without a break in the history.</summary>
    internal static async IAsyncEnumerable<(DoozerState State, bool IsContinuous)> FollowWithContinuityAsync(
        this IDoozer doozer, string glob, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var state = DoozerState.Empty;
        var isContinuous = false;
        while (true)
        {
            var isFirst = ReferenceEquals(state, DoozerState.Empty);
            if (await ReadAsync(doozer, glob, state, cancellationToken).ConfigureAwait(false) is not { } read)
            {
                isContinuous = false;
                continue;
            }

            // The store may have been replaced between a wrapper's event and this read.
            isContinuous &= read.Revision > state.Revision;
            state = read;
            if (isFirst || state.Changes.Count > 0)
            {
                yield return (state, isContinuous);
            }

            if (doozer is not DoozerClient client)
            {
                var changes = doozer.WatchAsync(glob, state.Revision.Next, cancellationToken);
                isContinuous = await IsInHistoryAsync(changes.AnyAsync(cancellationToken)).ConfigureAwait(false);
                continue;
            }

            var transactions = client.WatchTransactionsAsync(glob, state.Revision.Next, cancellationToken)
                .GetAsyncEnumerator(cancellationToken);
            await using var closing = transactions.ConfigureAwait(false);
            while (await IsInHistoryAsync(transactions.MoveNextAsync()).ConfigureAwait(false))
            {
                state = state.Apply(transactions.Current);
                yield return (state, true);
            }
        }
    }

    /// <summary>Reads all files at one revision. Returns null if it leaves the history or the cluster is unreachable.</summary>
    private static async Task<DoozerState?> ReadAsync(
        IDoozer doozer, string glob, DoozerState before, CancellationToken cancellationToken)
    {
        try
        {
            var revision = await doozer.RevisionAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            var files = new List<DoozerEntry>();
            await foreach (var file in doozer.WalkAsync(glob, DoozerRead.At(revision), cancellationToken).ConfigureAwait(false))
            {
                files.Add(file);
            }

            return before.ReplaceWith(revision, files);
        }
        catch (Exception exception) when (exception is DoozerTooLateException or DoozerUnavailableException)
        {
            return null;
        }
    }

    private static async ValueTask<bool> IsInHistoryAsync(ValueTask<bool> next)
    {
        try
        {
            return await next.ConfigureAwait(false);
        }
        catch (DoozerTooLateException)
        {
            return false;
        }
    }
}
