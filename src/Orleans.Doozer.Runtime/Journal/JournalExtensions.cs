using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

internal static class JournalExtensions
{
    /// <summary>Appends writes in one commit, and completes when they and all earlier writes are durable.</summary>
    /// <exception cref="JournalException">The journal has stopped.</exception>
    public static async Task CommitAsync(
        this IJournal journal, string store, IReadOnlyList<JournalWrite> writes, CancellationToken cancellationToken)
    {
        var completed = new TaskCompletionSource<JournalException?>(TaskCreationOptions.RunContinuationsAsynchronously);
        journal.Append(store, writes, completed.SetResult);
        if (await completed.Task.WaitAsync(cancellationToken).ConfigureAwait(false) is { } error)
        {
            throw error;
        }
    }
}
