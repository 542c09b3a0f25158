using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>Combines reading the current state with watching for changes.</summary>
public static class FollowExtensions
{
    /// <summary>
    /// Streams the state of all files that match a glob, initially and after each change. The stream survives outages of the
    /// cluster. It rereads the files if the history it needs is no longer retained or the store was replaced. Changes that occur
    /// while the caller processes a state are delivered together. A watch delivers a backlog in pages, so a state can contain
    /// only the first part of a transaction; the next state then follows at once.
    /// </summary>
    /// <param name="doozer">The store.</param>
    /// <param name="glob">The pattern, such as <c>/config/shop/**</c>.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    public static IAsyncEnumerable<DoozerState> FollowAsync(
        this IDoozer doozer, string glob, CancellationToken cancellationToken = default) =>
        FollowCoreAsync(doozer, glob, rereads: false, cancellationToken);

    /// <summary>
    /// Streams like <see cref="FollowAsync"/>, but never yields a part of a transaction. A change does not show where its
    /// transaction ends, so each state is read at the store's current revision.
    /// </summary>
    internal static IAsyncEnumerable<DoozerState> FollowTransactionsAsync(
        this IDoozer doozer, string glob, CancellationToken cancellationToken) =>
        FollowCoreAsync(doozer, glob, rereads: true, cancellationToken);

    private static async IAsyncEnumerable<DoozerState> FollowCoreAsync(
        IDoozer doozer, string glob, bool rereads, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        var state = DoozerState.Empty;
        while (true)
        {
            var isFirst = state.Revision == Revision.Missing;
            if (await ReadAsync(doozer, glob, state, cancellationToken).ConfigureAwait(false) is not { } read)
            {
                continue;
            }

            state = read;
            if (isFirst || state.Changes.Count > 0)
            {
                yield return state;
            }

            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var events = doozer.WatchAsync(glob, state.Revision.Next, end.Token).GetAsyncEnumerator(end.Token);
            var next = events.MoveNextAsync().AsTask();
            try
            {
                while (await IsInHistoryAsync(next).ConfigureAwait(false))
                {
                    var changes = new List<DoozerEvent>();
                    while (next.IsCompletedSuccessfully)
                    {
                        changes.Add(events.Current);
                        next = events.MoveNextAsync().AsTask();
                    }

                    if (changes[^1].Revision <= state.Revision)
                    {
                        continue;
                    }

                    var later = rereads
                        ? await ReadAsync(doozer, glob, state, cancellationToken).ConfigureAwait(false)
                        : state.Apply(changes);
                    if (later is null)
                    {
                        break;
                    }

                    state = later;
                    if (state.Changes.Count > 0)
                    {
                        yield return state;
                    }
                }
            }
            finally
            {
                // An enumerator must not be disposed while MoveNextAsync is pending, so that call is canceled and awaited first.
                await end.CancelAsync().ConfigureAwait(false);
                await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await events.DisposeAsync().ConfigureAwait(false);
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

    private static async Task<bool> IsInHistoryAsync(Task<bool> next)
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
