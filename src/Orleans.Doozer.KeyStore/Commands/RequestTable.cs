using System.Runtime.CompilerServices;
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
    /// <summary>Gets the requests' part of the <see cref="StateChecksum"/>.</summary>
    public ulong Checksum { get; init; }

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
/// <remarks>Entries are structs in arrays, because 100,000 objects would slow every garbage collection. The index is a chained
/// hash table of their positions, which takes a fifth of a dictionary's memory. Each chain runs from new to old, so evicting the
/// oldest entry needs no change to it.</remarks>
internal sealed class RequestTable
{
    private const int InitialBuckets = 16;

    // The pages from the one that holds the oldest entry. A position counts all entries that were ever remembered, from 1.
    private readonly List<RequestPage> _pages;
    private long _firstPagePosition = 1;
    private long _oldest = 1;
    private long[] _newestInBucket = new long[InitialBuckets];
    private long[] _previousInBucket = new long[InitialBuckets];     // by position, modulo its length
    private RequestPage _last = new();
    private int _lastCount;

    public RequestTable(int limit)
    {
        Invariant.Require(limit > 0, "the request table must hold at least one request");
        Limit = limit;
        Window = new(_last, 0, 0, Slot.Zero);
        _pages = [_last];
    }

    public RequestTable(int limit, IEnumerable<RequestEntry> entries, Slot forgotten)
        : this(limit)
    {
        foreach (var entry in entries)
        {
            Invariant.Require(!TryFind(entry.Key, out _), "a request must occur only once in the request table");
            Invariant.Require(Window.Count < limit, "a snapshot must not exceed the request table's limit");
            Remember(entry);
        }

        Window = Window with { Forgotten = forgotten };
    }

    /// <summary>How many requests are remembered.</summary>
    public int Limit { get; }

    /// <summary>What is remembered now.</summary>
    public RequestWindow Window { get; private set; }

    /// <summary>Finds the answer to the first attempt.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    public bool TryFind(RequestKey key, out CommandOutcome answer)
    {
        var mask = _newestInBucket.Length - 1;
        for (var position = _newestInBucket[Hash(key) & mask]; position >= _oldest; position = _previousInBucket[position & mask])
        {
            ref var entry = ref EntryAt(position);
            if (entry.Key == key)
            {
                answer = entry.Outcome;
                return true;
            }
        }

        answer = default;
        return false;
    }

    /// <summary>
    /// Determines whether an unknown request may have been applied and evicted. Its first attempt came after slot Since, and
    /// every request applied after the newest evicted slot is still here, so only an older Since is ambiguous.
    /// </summary>
    public bool MayBeForgotten(in RequestId id) => id.Since < Window.Forgotten.Value;

    /// <summary>Remembers an answer, and forgets the oldest one when there are too many.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    public void Remember(RequestEntry entry)
    {
        if (Window.Count == _newestInBucket.Length)
        {
            GrowIndex();
        }

        if (_lastCount == RequestPage.Length)
        {
            _last.Next = new();
            (_last, _lastCount) = (_last.Next, 0);
            _pages.Add(_last);
        }

        _last.Entries[_lastCount++] = entry;
        AddToIndex(_oldest + Window.Count);
        Window = Window with { Count = Window.Count + 1, Checksum = Window.Checksum + StateChecksum.OfRequest(entry) };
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
            _pages.RemoveAt(0);
            _firstPagePosition += RequestPage.Length;
        }

        _oldest++;
        ref var oldest = ref page.Entries[offset];
        Window = new(page, offset + 1, count - 1, oldest.Slot) { Checksum = Window.Checksum - StateChecksum.OfRequest(oldest) };
    }

    private static int Hash(RequestKey key)
    {
        const ulong GoldenRatio = 0x9E3779B97F4A7C15;
        var (low, high) = CommandCodec.ToHalves(key.Client);
        var client = ((low * GoldenRatio) + high) * GoldenRatio;
        return (int)((client + (ulong)key.Sequence) * GoldenRatio >> 33);
    }

    private ref RequestEntry EntryAt(long position)
    {
        var (page, offset) = Math.DivRem((int)(position - _firstPagePosition), RequestPage.Length);
        return ref _pages[page].Entries[offset];
    }

    [MethodImpl(Compilation.HotInReplay)]
    private void AddToIndex(long position)
    {
        var mask = _newestInBucket.Length - 1;
        ref var newest = ref _newestInBucket[Hash(EntryAt(position).Key) & mask];
        _previousInBucket[position & mask] = newest;
        newest = position;
    }

    private void GrowIndex()
    {
        var length = 2 * _newestInBucket.Length;
        (_newestInBucket, _previousInBucket) = (new long[length], new long[length]);
        for (var i = 0; i < Window.Count; i++)
        {
            AddToIndex(_oldest + i);
        }
    }
}
