using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// A proposal number: a round and the node that chose it, so no two nodes ever own the same ballot. Ballots are ordered by
/// round, then by node. A ballot never has more than one value per slot (Paxos Made Simple, section 2.2).
/// </summary>
/// <remarks>
/// Rounds are compared as unsigned numbers: -2^63 follows 2^63 - 1, which doubles the range. One forged message could make a
/// node of an earlier version promise a round near 2^63, and such a round must still have successors.
/// </remarks>
[GenerateSerializer, Immutable, Alias("doozer.Ballot")]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Ballot([property: Id(0)] long Round, [property: Id(1)] NodeId Node) : IComparable<Ballot>
{
    /// <summary>
    /// The maximum number of rounds that a node may be behind, which is more than a cluster can use while the node is
    /// unreachable. Each round costs a disk write, and a lost one also a pause; 100 rounds per second would take 16 months.
    /// </summary>
    public const long MaxRoundGap = 1L << 32;

    /// <summary>Gets the ballot below all others, which means that nothing was promised or accepted.</summary>
    public static Ballot Zero => default;

    /// <summary>The lowest ballot of <paramref name="node"/> above this one.</summary>
    public Ballot NextFor(NodeId node) => new(unchecked(Round + 1), node);

    /// <summary>
    /// Checks whether a peer's request may use this ballot, given that <paramref name="seen"/> is the highest one known
    /// locally. Without a limit, one message could advance a node to the last round, after which no node could ever propose
    /// again.
    /// </summary>
    public bool IsValidInRequest(Ballot seen) => this <= seen || unchecked((ulong)Round - (ulong)seen.Round) <= MaxRoundGap;

    /// <summary>
    /// Checks whether a peer's reply may report this ballot. It may be a promise that was forged long ago, and the other nodes
    /// must advance to it or that peer could never agree with them again. Allowing up to 2^63, plus the few rounds used since,
    /// still leaves half of all rounds.
    /// </summary>
    public bool IsValidInReply(Ballot seen) => (ulong)Round <= (1UL << 63) + MaxRoundGap || IsValidInRequest(seen);

    /// <inheritdoc/>
    public int CompareTo(Ballot other)
    {
        var byRound = ((ulong)Round).CompareTo((ulong)other.Round);
        return byRound != 0 ? byRound : Node.CompareTo(other.Node);
    }

    /// <summary>Determines whether the left ballot is lower.</summary>
    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    /// <summary>Determines whether the left ballot is higher.</summary>
    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    /// <summary>Determines whether the left ballot is lower or equal.</summary>
    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    /// <summary>Determines whether the left ballot is higher or equal.</summary>
    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;

    /// <summary>Returns the higher of two ballots.</summary>
    public static Ballot Max(Ballot left, Ballot right) => left >= right ? left : right;

    /// <inheritdoc/>
    public override string ToString() => $"{(ulong)Round}.{Node}";
}
