namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>Creates queue entries under a lease that another lock keeps alive.</summary>
public abstract class QueueEntriesTest : LockTest
{
    private protected QueueEntriesTest() => Entries = new(Store, Leases, Time);

    private protected QueueEntries Entries { get; }

    /// <summary>Registers an entry whose append is still pending.</summary>
    private protected async Task<QueueEntry> RegisterAsync(LockTarget target)
    {
        await RentAsync();
        var entry = new QueueEntry(target, await RentAsync(), [1]);
        Entries.Add(entry);
        return entry;
    }

    private protected async Task<(QueueEntry Entry, Revision Revision)> AppendAsync()
    {
        var entry = await RegisterAsync(Writer);
        var revision = Files.Append(entry);
        entry.Complete(revision);
        return (entry, revision);
    }
}
