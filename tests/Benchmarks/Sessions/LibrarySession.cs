using System.Runtime.CompilerServices;

namespace Orleans.Doozer.Benchmarks.Sessions;

/// <summary>A session that uses the client library over either transport.</summary>
internal abstract class LibrarySession(IDoozer doozer) : ISession
{
    /// <summary>Gets the client.</summary>
    public IDoozer Doozer => doozer;

    public async Task<long> PutAsync(string path, ReadOnlyMemory<byte> value) =>
        (await doozer.SetAsync(path, value, Revision.Clobber)).Value;

    public Task GetAsync(string path, bool isLinearizable) =>
        doozer.GetAsync(path, isLinearizable ? DoozerRead.Linearizable : DoozerRead.Local);

    /// <summary>Acquires and releases a lock.</summary>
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
