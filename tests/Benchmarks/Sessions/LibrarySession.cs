using System.Runtime.CompilerServices;

namespace Orleans.Doozer.Benchmarks.Sessions;

/// <summary>The library that applications use, through either of its doors.</summary>
internal abstract class LibrarySession(IDoozer doozer) : ISession
{
    /// <summary>The library itself.</summary>
    public IDoozer Doozer => doozer;

    public async Task<long> PutAsync(string path, ReadOnlyMemory<byte> value) =>
        (await doozer.SetAsync(path, value, Revision.Clobber)).Value;

    public Task GetAsync(string path, bool isLinearizable) =>
        doozer.GetAsync(path, isLinearizable ? DoozerRead.Linearizable : DoozerRead.Local);

    /// <summary>Takes a lock and lets it go.</summary>
    public async Task LockAsync(string name)
    {
        await using var held = await doozer.AcquireLockAsync(name);
    }

    public abstract Task NullAsync();

    public async Task<long> RevisionAsync() => (await doozer.RevisionAsync()).Value;

    public async IAsyncEnumerable<long> WatchAsync(
        string path, long from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var change in doozer.WatchAsync(path, new Revision(from), cancellationToken))
        {
            yield return change.Revision.Value;
        }
    }

    public abstract ValueTask DisposeAsync();
}
