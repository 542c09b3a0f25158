using System.Collections.Concurrent;

namespace Orleans.Doozer.Runtime;

/// <summary>Counts the bytes in use of one share of a <see cref="MemoryBudget"/>. It is thread-safe.</summary>
/// <param name="limit">The size of the share.</param>
/// <param name="whole">The account that this one is a part of, if any. Its limit applies too.</param>
internal sealed class MemoryAccount(long limit, MemoryAccount? whole = null)
{
    private readonly Lazy<ConcurrentDictionary<MemoryOwner, MemoryAccount>> _parts = new(static () => []);
    private long _used;

    public long Limit => limit;

    public long Used => Volatile.Read(ref _used);

    private bool IsOwned { get; init; }

    /// <summary>
    /// Returns an owner's part, which <see cref="FairShare"/> limits. The data of clients without a token may fill the account.
    /// </summary>
    public MemoryAccount For(MemoryOwner owner) => owner == default
        ? this
        : _parts.Value.GetOrAdd(owner, static (_, account) => new(account.Limit, account) { IsOwned = true }, this);

    /// <summary>Reserves bytes unless they exceed the limit. An empty account admits any size, so nothing starves.</summary>
    public bool TryReserve(long bytes)
    {
        if (IsOwned)
        {
            return TryReserveFairly(bytes);
        }

        var used = Interlocked.Add(ref _used, bytes);
        var fits = used <= limit || used == bytes;
        if (fits && whole?.TryReserve(bytes) != false)
        {
            return true;
        }

        Interlocked.Add(ref _used, -bytes);
        return false;
    }

    /// <summary>Counts bytes that cannot be refused.</summary>
    public void Add(long bytes)
    {
        Interlocked.Add(ref _used, bytes);
        whole?.Add(bytes);
    }

    public void Release(long bytes) => Add(-bytes);

    private bool TryReserveFairly(long bytes)
    {
        var owned = Interlocked.Add(ref _used, bytes);
        var total = Interlocked.Add(ref whole!._used, bytes);
        if (total == bytes || FairShare.IsGuaranteed(owned, total, limit) || FairShare.LeavesRoom(owned, total, limit))
        {
            return true;
        }

        Release(bytes);
        return false;
    }
}
