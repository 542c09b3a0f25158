namespace Orleans.Doozer.Runtime;

/// <summary>Counts the bytes in use of one share of a <see cref="MemoryBudget"/>. It is thread-safe.</summary>
/// <param name="limit">The size of the share.</param>
/// <param name="whole">The account that this one is a part of, if any. Its limit applies too.</param>
internal sealed class MemoryAccount(long limit, MemoryAccount? whole = null)
{
    private long _used;

    public long Limit => limit;

    public long Used => Volatile.Read(ref _used);

    /// <summary>Reserves bytes unless they exceed the limit. An empty account admits any size, so nothing starves.</summary>
    public bool TryReserve(long bytes)
    {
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
}
