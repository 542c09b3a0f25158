using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Orleans.Doozer;

/// <summary>
/// A parsed cluster id: <c>RANDOM[-restored-EPOCH-DIGESTS][~EPOCH]</c>. A restore draws a new id and appends its epoch and
/// digests of its node list. A recovery keeps the id up to the tilde. An epoch is the first revision of the new cluster. Any
/// other text is the id of a bootstrapped cluster.
/// </summary>
internal sealed record ClusterIncarnation
{
    /// <summary>The lowest epoch of a restore or a recovery. No bootstrapped cluster makes that many changes.</summary>
    public const long MinEpoch = 1_000_000_000_000;

    private const char RecoveryMark = '~';
    private const string RestoreMark = "-restored-";

    // The id travels with every message, and the membership table has 1,024 characters for it and a node id.
    private const int MaxDigests = 16;
    private const int DigestLength = 4;

    private readonly string _root;
    private readonly long _recoveryEpoch;
    private readonly long _restoreEpoch;
    private readonly string _digests = "";

    private ClusterIncarnation(string text)
    {
        Text = _root = text;
        if (text.LastIndexOf(RecoveryMark) is >= 0 and var mark && TryParseEpoch(text.AsSpan(mark + 1), out _recoveryEpoch))
        {
            _root = text[..mark];
        }

        if (_root.Split(RestoreMark) is [_, var suffix] && suffix.Split('-') is [var epoch, var digests]
            && TryParseEpoch(epoch, out _restoreEpoch))
        {
            (IsRestored, _digests) = (true, digests);
        }
    }

    /// <summary>Gets the id as it is stored and sent.</summary>
    public string Text { get; }

    /// <summary>Gets whether the cluster, or the one that it was recovered from, was restored from a backup.</summary>
    public bool IsRestored { get; }

    /// <summary>Gets whether the cluster was recovered from another one.</summary>
    public bool IsRecovered => _recoveryEpoch > 0;

    /// <summary>Gets the epoch of the latest restore or recovery, or 0 for a bootstrapped cluster.</summary>
    public long Epoch => Math.Max(_recoveryEpoch, _restoreEpoch);

    /// <summary>Gets the length of the node list that the restore was given.</summary>
    public int RestoredListLength => _digests.Length / DigestLength;

    /// <summary>Parses an id. Every text is valid.</summary>
    public static ClusterIncarnation Parse(string text) => new(text);

    /// <summary>
    /// Creates the id of a restored cluster. A backup cannot name the nodes it replaces, so their addresses do.
    /// </summary>
    public static ClusterIncarnation Restore(string newId, long epoch, IEnumerable<string> nodeList) => new(string.Create(
        CultureInfo.InvariantCulture, $"{newId}{RestoreMark}{epoch}-{string.Concat(nodeList.Take(MaxDigests).Select(Digest))}"));

    /// <summary>Determines whether the cluster <paramref name="later"/> was recovered from <paramref name="earlier"/>.</summary>
    public static bool Succeeds(string later, string earlier) => later != earlier && Parse(later).Succeeds(Parse(earlier));

    /// <summary>Creates the id of the cluster that is recovered from this one.</summary>
    public ClusterIncarnation Recover(long epoch) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{_root}{RecoveryMark}{epoch}"));

    /// <summary>Determines whether this cluster is a later recovery of the same original cluster.</summary>
    public bool Succeeds(ClusterIncarnation other) =>
        _root.Length > 0 && _root == other._root && _recoveryEpoch > other._recoveryEpoch;

    /// <summary>
    /// Determines whether this cluster was restored after another one began, onto one of that cluster's addresses.
    /// </summary>
    public bool IsRestoredOver(ClusterIncarnation other, IEnumerable<string> addresses) =>
        IsRestored && Epoch > other.Epoch && addresses.Select(Digest).Any(HasDigest);

    /// <inheritdoc/>
    public override string ToString() => Text;

    private static bool TryParseEpoch(ReadOnlySpan<char> text, out long epoch) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out epoch);

    private static string Digest(string address) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(address.ToUpperInvariant())), 0, DigestLength / 2);

    private bool HasDigest(string digest) => _digests.Chunk(DigestLength).Any(chunk => chunk.AsSpan().SequenceEqual(digest));
}
