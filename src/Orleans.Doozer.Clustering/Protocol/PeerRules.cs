using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Validates messages from other nodes. An invalid message is rejected before it changes any state: its sender is faulty or
/// compromised, and its content would be persisted and replicated. Each limit is far above what a real cluster reaches.
/// </summary>
internal static class PeerRules
{
    /// <summary>The maximum length of an address. A host name has at most 253 characters, and a port 5.</summary>
    public const int MaxAddressLength = 300;

    /// <summary>
    /// The maximum length of a silo address. An IPv6 address, zone, port and generation take fewer than 100 characters.
    /// </summary>
    public const int MaxSiloLength = 128;

    /// <summary>The maximum length of a cluster, host or role name. System-assigned names have at most 255 characters.</summary>
    public const int MaxNameLength = 1024;

    /// <summary>
    /// The maximum size of the serialized value, enough for a few thousand rows. A larger value might not fit into a reply frame,
    /// which would make the register unreadable.
    /// </summary>
    public const int MaxStateBytes = FrameStream.MaxFrameBytes / 4 * 3;

    private const int MaxAcceptors = 64;

    // Each change has its own ballot. Several nodes may succeed in the same round, but each of them only once.
    private const ulong MaxChangesPerRound = 1024;

    /// <summary>Returns why a request is invalid, given this node's promise, or null if it is valid.</summary>
    public static string? Validate(RegisterRequest request, Ballot promised) => request switch
    {
        PrepareRequest prepare => Validate(prepare.Ballot, promised),
        AcceptRequest accept => Validate(accept.Ballot, promised) ?? Validate(accept.State, accept.Ballot),
        HelloRequest { Address.Length: > 0 } hello when !IsAddress(hello.Address) => "it has an invalid address",
        HeartbeatRequest heartbeat when !heartbeat.Alive.All(IsHeartbeat) => "it has an invalid heartbeat",
        _ => null,
    };

    /// <summary>Returns why a reply is invalid, or null if it is valid.</summary>
    public static string? Validate(RegisterReply reply) => reply switch
    {
        // An acceptor never promises a ballot below one that it has accepted.
        PromiseReply promise when promise.AcceptedBallot > promise.Ballot =>
            "it accepted something under a ballot above the one that it promises",
        PromiseReply { Accepted: { } state } promise => Validate(state, promise.AcceptedBallot),
        HoldingReply { Accepted: { } state } holding => Validate(state, holding.AcceptedBallot),
        ReadReply read => Validate(read.State),
        VotingReply voting when voting.Report.Intact.Any(store => store is null) => "it has an empty entry",
        VotingReply voting when voting.Addresses.Any(address => address is null) => "it has an empty address",
        AliveReply alive when !alive.Alive.All(IsHeartbeat) => "it has an invalid heartbeat",
        WelcomeReply welcome when welcome.ClusterId.Length > MaxNameLength || welcome.ClusterName.Length > MaxNameLength =>
            "its cluster id or name is too long",
        WelcomeReply welcome when !AreAcceptors(welcome.KnownAcceptors) || welcome.KnownVersion < 0 => "it has invalid acceptors",
        _ => null,
    };

    /// <summary>Returns whether Orleans can read a row. One unreadable row makes the whole table unreadable.</summary>
    public static bool IsValidRow(MembershipRow row) =>
        IsSilo(row.Silo) && row.Status is >= 0 and <= (int)SiloStatus.Dead && row.ProxyPort is >= 0 and <= ushort.MaxValue
        && IsTime(row.StartTicks) && IsTime(row.IAmAliveTicks)
        && IsName(row.SiloName) && IsName(row.HostName) && IsName(row.RoleName) && IsName(row.Etag)
        && (row.Suspects is not { } votes || votes.All(vote => IsSilo(vote.Silo) && IsTime(vote.Ticks)));

    private static string? Validate(Ballot ballot, Ballot promised) =>
        ballot.Node.IsNone ? "its ballot has no node"
        : !ballot.IsValidInRequest(promised)
            ? $"no node can have reached ballot {ballot}: {promised} is the highest that was promised here"
        : null;

    private static string? Validate(RegisterState state, Ballot ballot) =>
        (ulong)state.Number / MaxChangesPerRound > (ulong)ballot.Round
            ? $"the change number is too high for ballot {ballot}"
            : Validate(state);

    private static string? Validate(RegisterState state)
    {
        // Each change raises both versions by at most one. A version near its maximum would leave no room for further changes.
        if (state.Number < 0 || state.TableVersion < 0 || state.TableVersion > state.Number || state.AcceptorsVersion < 1
            || state.AcceptorsVersion - 1 > state.Number || !IsName(state.TableEtag))
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"change {state.Number} cannot have led to versions {state.TableVersion} and {state.AcceptorsVersion}");
        }

        return !AreAcceptors(state.Acceptors) ? "it has invalid acceptors"
            : state.Recent.Length > RegisterState.RecentLimit ? "it holds more marks than are kept"
            : state.Rows.Values.FirstOrDefault(row => !IsValidRow(row)) is not null ? "it holds a row that Orleans cannot read"
            : JsonSerializer.SerializeToUtf8Bytes(state, RegisterJson.Default.RegisterState).Length > MaxStateBytes
                ? "the table is too long"
            : null;
    }

    private static bool AreAcceptors(ImmutableArray<RegisterPeer> acceptors) =>
        acceptors.Length <= MaxAcceptors && acceptors.All(peer => !peer.Node.IsNone && IsAddress(peer.Address))
        && acceptors.DistinctBy(peer => peer.Node).Count() == acceptors.Length;

    private static bool IsAddress(string address) =>
        address.Length <= MaxAddressLength && RegisterAddress.TryParse(address, out _, out _);

    private static bool IsName(string? name) => name is null || name.Length <= MaxNameLength;

    private static bool IsTime(long ticks) => ticks >= DateTime.MinValue.Ticks && ticks <= DateTime.MaxValue.Ticks;

    private static bool IsHeartbeat(SiloTime heartbeat) =>
        heartbeat.Silo.Length is > 0 and <= MaxSiloLength && IsTime(heartbeat.Ticks);

    private static bool IsSilo(string silo)
    {
        if (silo.Length > MaxSiloLength)
        {
            return false;
        }

        try
        {
            return SiloAddress.FromParsableString(silo) is not null;
        }
        catch (Exception exception) when (
            exception is FormatException or ArgumentException or OverflowException or IndexOutOfRangeException)
        {
            // Orleans has no TryParse for this format.
            return false;
        }
    }
}
