using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.KeyStore;

/// <summary>Identifies a request. It omits <see cref="RequestId.Since"/>, which may differ between retries.</summary>
internal readonly record struct RequestKey(Guid Client, long Sequence);

/// <summary>A remembered request, with the slot that applied it and its result.</summary>
internal readonly record struct RequestEntry(RequestKey Key, Slot Slot, CommandOutcome Outcome);

/// <summary>
/// A page of remembered requests, in order. Each entry and <see cref="Next"/> is written once, before any window includes it.
/// </summary>
internal sealed class RequestPage
{
    public const int Length = 256;

    public RequestEntry[] Entries { get; } = new RequestEntry[Length];

    public RequestPage? Next { get; set; }
}

/// <summary>
/// The requests remembered at one moment: <paramref name="Count"/> entries starting at <paramref name="Offset"/> in
/// <paramref name="First"/>, and the slot of the newest evicted request (0 if none). The window is small and stays valid
/// forever, because pages are append-only.
/// </summary>
internal readonly record struct RequestWindow(RequestPage First, int Offset, int Count, Slot Forgotten)
{
    /// <summary>Gets the entries, oldest first.</summary>
    public IEnumerable<RequestEntry> Entries
    {
        get
        {
            var (page, offset) = (First, Offset);
            for (var i = 0; i < Count; i++)
            {
                if (offset == RequestPage.Length)
                {
                    (page, offset) = (page.Next!, 0);
                }

                yield return page.Entries[offset++];
            }
        }
    }
}

/// <summary>
/// Remembers the latest requests and their results, including errors, so that a retry gets the result of the first attempt. The
/// table is replicated state: the same log must produce it on every node, so all nodes must use the same limit.
/// </summary>
/// <remarks>Entries are structs in arrays, because 100,000 objects would slow every garbage collection.</remarks>
internal sealed class RequestTable
{
    private readonly Dictionary<RequestKey, CommandOutcome> _byKey = [];     // only ever looked up by key
    private RequestPage _last = new();
    private int _lastCount;

    public RequestTable(int limit)
    {
        Invariant.Require(limit > 0, "the request table must hold at least one request");
        Limit = limit;
        Window = new(_last, 0, 0, Slot.Zero);
    }

    public RequestTable(int limit, IReadOnlyList<RequestEntry> entries, Slot forgotten)
        : this(limit)
    {
        foreach (var entry in entries)
        {
            Invariant.Require(!TryFind(entry.Key, out _), "a request must occur only once in the request table");
            Remember(entry);
        }

        Invariant.Require(Window.Count == entries.Count, "a snapshot must not exceed the request table's limit");
        Window = Window with { Forgotten = forgotten };
    }

    /// <summary>How many requests are remembered.</summary>
    public int Limit { get; }

    /// <summary>What is remembered now.</summary>
    public RequestWindow Window { get; private set; }

    /// <summary>Finds the answer to the first attempt.</summary>
    public bool TryFind(RequestKey key, out CommandOutcome answer) => _byKey.TryGetValue(key, out answer);

    /// <summary>
    /// Determines whether an unknown request may have been applied and evicted. Its first attempt came after slot Since, and
    /// every request applied after the newest evicted slot is still here, so only an older Since is ambiguous.
    /// </summary>
    public bool MayBeForgotten(in RequestId id) => id.Since < Window.Forgotten.Value;

    /// <summary>Remembers an answer, and forgets the oldest one when there are too many.</summary>
    public void Remember(RequestEntry entry)
    {
        _byKey.Add(entry.Key, entry.Outcome);
        if (_lastCount == RequestPage.Length)
        {
            _last.Next = new();
            (_last, _lastCount) = (_last.Next, 0);
        }

        _last.Entries[_lastCount++] = entry;
        Window = Window with { Count = Window.Count + 1 };
        if (Window.Count > Limit)
        {
            ForgetOldest();
        }
    }

    private void ForgetOldest()
    {
        var (page, offset, count, _) = Window;
        if (offset == RequestPage.Length)
        {
            (page, offset) = (page.Next!, 0);
        }

        var oldest = page.Entries[offset];
        _byKey.Remove(oldest.Key);
        Window = new(page, offset + 1, count - 1, oldest.Slot);
    }
}
