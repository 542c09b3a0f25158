using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace Orleans.Doozer;

/// <summary>
/// The bytes that an ETag stands for, and their encoding in the store. It tells a re-encoded state from a changed one. The digest
/// stays in this process, because it would let a reader confirm a guess of an encrypted state.
/// </summary>
internal sealed class KnownState(ReadOnlySpan<byte> plain, ValueEncoding encoding)
{
    // An ETag's text cannot carry this, because a grain can migrate to a silo of an earlier release. An event log replaces its
    // IGrainState for each write, so the ETag's string instance is the only object that every caller keeps.
    private static readonly ConditionalWeakTable<string, KnownState> ByEtag = [];

    private readonly byte[] _digest = SHA256.HashData(plain);
    private readonly ValueEncoding _encoding = encoding;

    /// <summary>Gets the size of the bytes before any encoding.</summary>
    public int Length { get; } = plain.Length;

    /// <summary>Returns the state that an ETag stands for, or null if this process did not issue that instance.</summary>
    public static KnownState? Find(string? etag) => etag is not null && ByEtag.TryGetValue(etag, out var state) ? state : null;

    /// <summary>Returns an ETag that stands for this state at a revision.</summary>
    public string IssueEtag(Revision revision)
    {
        // The text is copied, because .NET shares the strings of small numbers.
        var etag = new string(new StateEtag(revision).ToString().AsSpan());
        ByEtag.Add(etag, this);
        return etag;
    }

    /// <summary>
    /// Determines whether a later revision only re-encoded this state. Equal bytes alone do not show that, because an activation
    /// that writes them again must still fence the others.
    /// </summary>
    public bool IsReencodedAs(KnownState stored, string? author)
    {
        if (!_digest.AsSpan().SequenceEqual(stored._digest))
        {
            return false;
        }

        return _encoding != stored._encoding || AuthorName.IsOfEncoder(author);
    }
}
