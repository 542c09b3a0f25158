namespace Orleans.Doozer.Runtime;

/// <summary>Counts the bytes in use of one share of a <see cref="MemoryBudget"/>. It is thread-safe.</summary>
internal sealed class MemoryAccount(long limit)
{
    private long _used;

    public long Limit => limit;

    public long Used => Volatile.Read(ref _used);

    /// <summary>Reserves bytes unless they exceed the limit. An empty account admits any size, so nothing starves.</summary>
    public bool TryReserve(long bytes)
    {
        var used = Interlocked.Add(ref _used, bytes);
        if (used <= limit || used == bytes)
        {
            return true;
        }

        Release(bytes);
        return false;
    }

    /// <summary>Counts bytes that cannot be refused.</summary>
    public void Add(long bytes) => Interlocked.Add(ref _used, bytes);

    public void Release(long bytes) => Interlocked.Add(ref _used, -bytes);
}
