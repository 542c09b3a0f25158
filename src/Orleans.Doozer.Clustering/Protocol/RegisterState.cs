using System.Collections.Immutable;
using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>An acceptor's identity and address. Votes are counted by <paramref name="Node"/>.</summary>
/// <param name="Node">The permanent node id.</param>
/// <param name="Address">The <c>host:port</c> of its register listener; may change.</param>
[method: JsonConstructor]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RegisterPeer(NodeId Node, string Address);

/// <summary>A silo and a timestamp: either a suspicion vote or a heartbeat.</summary>
/// <param name="Silo">The silo address as <c>SiloAddress.ToParsableString</c> prints it.</param>
/// <param name="Ticks">The time, UTC ticks.</param>
[method: JsonConstructor]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SiloTime(string Silo, long Ticks);

/// <summary>One row of Orleans' membership table, in plain values so that the core needs no Orleans type.</summary>
/// <param name="Silo">The silo address as <c>SiloAddress.ToParsableString</c> prints it: the key.</param>
/// <param name="Etag">Changes with every change of this row.</param>
/// <param name="Status">Orleans' <c>SiloStatus</c> as a number.</param>
/// <param name="SiloName">The node's name.</param>
/// <param name="HostName">The machine.</param>
/// <param name="RoleName">Orleans' role, or null.</param>
/// <param name="ProxyPort">The gateway's port; 0 for none.</param>
/// <param name="UpdateZone">Orleans' update zone.</param>
/// <param name="FaultZone">Orleans' fault zone.</param>
/// <param name="StartTicks">When the silo started, UTC ticks.</param>
/// <param name="IAmAliveTicks">The heartbeat at the row's last change. Later ones are kept outside the register.</param>
/// <param name="Suspects">The suspicion votes, or null if Orleans passed null, which it distinguishes from an empty list.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MembershipRow(
    string Silo, string Etag, int Status, string? SiloName, string? HostName, string? RoleName, int ProxyPort,
    int UpdateZone, int FaultZone, long StartTicks, long IAmAliveTicks, ImmutableArray<SiloTime>? Suspects);

/// <summary>The register's immutable value: the membership table, its version, and the register's own acceptors.</summary>
/// <param name="Number">The change counter. Each value derives from the one with the previous number.</param>
/// <param name="TableVersion">The table's version as Orleans counts it.</param>
/// <param name="TableEtag">Changes with <paramref name="TableVersion"/>.</param>
/// <param name="Rows">The table's rows by silo address, in order.</param>
/// <param name="AcceptorsVersion">Counts changes of <paramref name="Acceptors"/>.</param>
/// <param name="Acceptors">The register's acceptors in order of node.</param>
/// <param name="Recent">The ids of the latest changes, oldest first. A proposer that missed a reply learns from them that its
/// change was applied.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RegisterState(
    long Number, int TableVersion, string TableEtag, ImmutableSortedDictionary<string, MembershipRow> Rows,
    long AcceptorsVersion, ImmutableArray<RegisterPeer> Acceptors, ImmutableArray<long> Recent) : IJsonOnDeserialized
{
    /// <summary>The number of change ids kept, which exceeds the changes that can happen while one proposer retries.</summary>
    public const int RecentLimit = 64;

    /// <summary>Creates the first value: an empty table at version 0, with the bootstrap node as the only acceptor.</summary>
    public static RegisterState Genesis(RegisterPeer first) => new(
        0, 0, "0", ImmutableSortedDictionary.Create<string, MembershipRow>(StringComparer.Ordinal), 1, [first], []);

    /// <summary>Returns the acceptors as a voting configuration.</summary>
    public VotingConfiguration Voters() => new(Acceptors.Select(peer => peer.Node));

    /// <summary>
    /// Returns this value with another acceptor set. The proposer allows only these changes: one node, only
    /// addresses, or from one acceptor to three.
    /// </summary>
    public RegisterState WithAcceptors(IEnumerable<RegisterPeer> acceptors) => this with
    {
        AcceptorsVersion = AcceptorsVersion + 1,
        Acceptors = [.. acceptors.OrderBy(peer => peer.Node)],
    };

    /// <summary>Returns this value as the successor of <paramref name="previous"/>, recording the id of the change.</summary>
    public RegisterState After(RegisterState previous, long changeId)
    {
        var recent = previous.Recent.Add(changeId);
        return this with
        {
            Number = previous.Number + 1,
            Recent = recent.Length > RecentLimit ? recent.RemoveRange(0, recent.Length - RecentLimit) : recent,
        };
    }

    // A node that accepted a value without acceptors would have no peers left to contact.
    void IJsonOnDeserialized.OnDeserialized()
    {
        if (Acceptors.IsEmpty)
        {
            throw new JsonException("a value names no acceptors");
        }
    }
}
