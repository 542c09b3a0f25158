using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Serves fetches of decided slots that are no longer in memory by reading the journal. Reads run outside the replica's steps and
/// one page at a time, so any number of lagging nodes cost this node only one page of memory.
/// </summary>
internal sealed class JournalReads(string store, IJournal journal) : IAsyncDisposable
{
    private readonly SemaphoreSlim _reading = new(1);
    private bool _stopped;

    /// <summary>Reads the requested entries and returns the reply that contains them.</summary>
    /// <exception cref="JournalException">The journal cannot be read.</exception>
    public async Task<Fetched> ReadAsync(JournalRead wanted)
    {
        await _reading.WaitAsync();
        try
        {
            // A peer that receives no entries retries with another node.
            return _stopped
                ? wanted.Answer
                : wanted.Answer with
                {
                    Entries = await Task.Run(() => journal.ReadDecided(store, wanted.From, wanted.To, wanted.MaxBytes).ToArray()),
                };
        }
        finally
        {
            _reading.Release();
        }
    }

    /// <summary>Stops reading, and completes when no read is in progress, so that the journal can be closed.</summary>
    public async ValueTask DisposeAsync()
    {
        await _reading.WaitAsync();
        _stopped = true;

        // The semaphore is not disposed, so that late callers still get a reply.
        _reading.Release();
    }
}
