using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>
/// Remembers the state that an ETag stands for, as long as its holder lives. The ETag's text cannot carry that, because a grain
/// can migrate to a silo of an earlier release.
/// </summary>
/// <remarks>
/// An event log replaces its <see cref="IGrainState{T}"/> for each write, and keeps only the ETag's string instance, so that
/// instance is the key. A new entry for every write slows the garbage collector, though. A holder that has written before
/// therefore reuses its entry.
/// </remarks>
internal static class IssuedEtags
{
    private static readonly ConditionalWeakTable<object, Entry> Entries = [];

    /// <summary>Returns a holder's ETag, with what this process knows if it has issued that instance.</summary>
    public static HeldEtag Describe<T>(IGrainState<T> holder)
    {
        if (FindEntry(holder) is { } entry)
        {
            return new(holder.ETag, entry.State, entry.State?.IsEncrypted ?? entry.WasEncrypted, entry.NamedAt);
        }

        return new(holder.ETag, IsEncrypted: StateEtag.Parse(holder.ETag) is { HasState: true } ? null : false);
    }

    /// <summary>Gives a holder the ETag of the state that it has read.</summary>
    public static void IssueAfterRead<T>(IGrainState<T> holder, Revision revision, KnownState state)
    {
        var entry = Add(revision, state);
        entry.NamedAt = FindEntry(holder)?.NamedAt;
        holder.ETag = entry.Etag;
    }

    /// <summary>Gives a holder the ETag of the state that it has written.</summary>
    public static void IssueAfterWrite<T>(IGrainState<T> holder, Revision revision, KnownState state, bool hasNameRecord)
    {
        if (Entries.TryGetValue(holder, out var entry))
        {
            entry.Etag = Format(revision);
            entry.State = state;
        }
        else
        {
            entry = Add(revision, state);
            Entries.AddOrUpdate(holder, entry);
        }

        entry.NamedAt = hasNameRecord ? revision : null;
        holder.ETag = entry.Etag;
    }

    /// <summary>Gives a holder the ETag of the tombstone that it has written.</summary>
    public static void IssueAfterClear<T>(IGrainState<T> holder, Revision revision, bool wasEncrypted)
    {
        var etag = new StateEtag(revision, IsCleared: true).ToString();
        Entries.Add(etag, new() { Etag = etag, State = null, WasEncrypted = wasEncrypted });
        holder.ETag = etag;
    }

    /// <summary>Gives a holder the ETag of a tombstone or a missing file. That of its own tombstone keeps its entry.</summary>
    public static void IssueAfterEmptyRead<T>(IGrainState<T> holder, Revision? tombstone)
    {
        var etag = tombstone is { } revision ? new StateEtag(revision, IsCleared: true).ToString() : null;
        if (holder.ETag != etag)
        {
            holder.ETag = etag;
        }
    }

    private static Entry? FindEntry<T>(IGrainState<T> holder) => FindAt(holder, holder.ETag) ?? FindAt(holder.ETag, holder.ETag);

    private static Entry? FindAt(object? key, string? etag)
    {
        if (key is not null && Entries.TryGetValue(key, out var entry) && ReferenceEquals(entry.Etag, etag))
        {
            return entry;
        }

        return null;
    }

    private static Entry Add(Revision revision, KnownState state)
    {
        var entry = new Entry { Etag = Format(revision), State = state };
        Entries.Add(entry.Etag, entry);
        return entry;
    }

    // The text is copied, because .NET shares the strings of small numbers.
    private static string Format(Revision revision) => new(new StateEtag(revision).ToString().AsSpan());

    private sealed class Entry
    {
        public required string Etag { get; set; }

        /// <summary>Gets or sets the state, or null for a tombstone.</summary>
        public required KnownState? State { get; set; }

        /// <summary>Gets whether a tombstone has replaced an encrypted state.</summary>
        public bool WasEncrypted { get; init; }

        /// <summary>Gets or sets the revision of the holder's last write, if a name record without a lease existed.</summary>
        public Revision? NamedAt { get; set; }
    }
}
