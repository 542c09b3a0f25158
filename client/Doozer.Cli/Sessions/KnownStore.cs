using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Sessions;

/// <summary>The store that a session belongs to. Its addresses may lead to two, when a node founded a cluster of its own by mistake. And
/// after a break another one may be there, where the revisions of the first mean nothing.</summary>
internal sealed class KnownStore(DoozerUri uri, TimeProvider time)
{
    /// <summary>An address that is silent for longer is no error: a dead machine must not hold up each command.</summary>
    private static readonly TimeSpan OthersLimit = TimeSpan.FromMilliseconds(100);

    private readonly ConditionalWeakTable<WireConnection, Task<Meeting>> meetings = [];
    private StatusReport? known;
    private long newest;

    /// <summary>A connection broke: whoever is at the next one is asked, as the node may have ended it because it does not serve.</summary>
    internal bool HasLostOne { get; set; }

    /// <summary>Asks once on each connection which store it leads to, beside the first request.</summary>
    /// <returns>Completes when the request may go there, and its answer counts.</returns>
    /// <exception cref="OtherStoreException">Another store is there.</exception>
    /// <exception cref="NotServingException">The node cannot serve yet, or has no place for this program.</exception>
    /// <exception cref="ServerErrorException">The request has a revision of the store that was there before.</exception>
    internal Task MeetAsync(Request request, WireConnection connection, CancellationToken cancellationToken)
    {
        bool isNeeded = known is not null || HasLostOne || uri.Addresses.Count > 1 || request.HasRev || request.Verb is DoozerVerb.Revision or DoozerVerb.Snapshot;
        return isNeeded ? JudgeAsync(request, meetings.GetValue(connection, MeetAsync).WaitAsync(cancellationToken)) : Task.CompletedTask;
    }

    /// <summary>The store has come so far.</summary>
    internal void Saw(long revision) => Volatile.Write(ref newest, Math.Max(revision, Volatile.Read(ref newest)));

    private static async Task JudgeAsync(Request request, Task<Meeting> meeting)
    {
        (string? other, long boundary) = await meeting;
        if (other is not null && request.HasRev && request.Rev <= boundary)
        {
            throw new ServerErrorException(ServerError.TooLate, $"this is another store: {other} was bootstrapped or restored after this command began, and its "
                + "revisions are different; run the command again");
        }
    }

    private async Task<Meeting> MeetAsync(WireConnection connection)
    {
        StatusReport? here = await AskAsync(connection, CancellationToken.None);
        if (here is not null && NotServingException.IsSo(here))
        {
            throw new NotServingException(here);
        }

        // A node that does not say is believed to be of the same store.
        if (here is not { ClusterId.Length: > 0 })
        {
            return new(null, 0);
        }

        StatusReport? before = known;

        // A watch waits for the one after the last.
        long boundary = Volatile.Read(ref newest) + 1;
        if (before is null)
        {
            await RequireOneClusterAsync(here, connection.Address);
        }
        else if (before.ClusterId != here.ClusterId && here.Revision <= boundary)
        {
            // A restored cluster goes on far above all that the lost one had.
            throw new OtherStoreException($"this is another store: {connection.Address} belongs to cluster {here.ClusterId} now, at revision "
                + $"{here.Revision}; this command began with cluster {before.ClusterId}, and has seen revision {boundary - 1}");
        }

        known = here;
        Saw(here.Revision);
        return before is null || before.ClusterId == here.ClusterId ? new(null, 0) : new($"the cluster at {connection.Address}", boundary);
    }

    /// <summary>The node tells where the members are, so only what is no member's address is asked who it is. A forwarded port, another
    /// name of a node and a node that is down are no mistakes: another cluster's id is one.</summary>
    private async Task RequireOneClusterAsync(StatusReport here, ServerAddress asked)
    {
        HashSet<ServerAddress> members =
            [asked, .. here.Members.Select(member => ServerAddress.TryParse(member, out ServerAddress address) ? address : default)];
        ServerAddress[] others = here.Members.Count == 0 ? [] : [.. uri.Addresses.Where(address => !members.Contains(address)).Distinct()];
        if (others.Length == 0)
        {
            return;
        }

        using var limit = new CancellationTokenSource(OthersLimit, time);
        string[] found = await Task.WhenAll(others.Select(other => AskAsync(other, limit.Token)));
        if (Array.FindIndex(found, cluster => cluster.Length > 0 && cluster != here.ClusterId) is var stranger and >= 0)
        {
            throw new OtherStoreException(asked, here.ClusterId, others[stranger], found[stranger]);
        }
    }

    private async Task<string> AskAsync(ServerAddress address, CancellationToken cancellationToken)
    {
        try
        {
            using WireConnection connection = await WireConnection.OpenAsync(uri, address, cancellationToken);
            return (await AskAsync(connection, cancellationToken))?.ClusterId ?? "";
        }
        catch (Exception exception) when (exception is SocketException or ConnectionLostException or CommandException or OperationCanceledException)
        {
            return "";
        }
    }

    private static async Task<StatusReport?> AskAsync(WireConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            Response status = await connection.CallAsync(new Request { Verb = DoozerVerb.Status }, cancellationToken);
            return status.Reason == (int)DoozerErrorCode.LimitExceeded
                ? throw new NotServingException(status.ErrDetail)
                : StatusReport.Parser.ParseFrom(status.Value);
        }
        catch (Exception exception) when (exception is ConnectionLostException or (CommandException and not NotServingException) or InvalidProtocolBufferException)
        {
            // Whoever needs the connection for more than this finds out by himself.
            return null;
        }
    }

    /// <summary>Who is at a connection.</summary>
    /// <param name="Other">Another store than before, whose revisions go on above the last one seen; null for the same.</param>
    /// <param name="Boundary">Up to here revisions are those of the one before.</param>
    private sealed record Meeting(string? Other, long Boundary);
}

/// <summary>An address leads to another store than the session's own.</summary>
internal sealed class OtherStoreException : CommandException
{
    internal OtherStoreException(string message)
        : base(message) => IsFinal = true;

    /// <summary>The URI leads to two clusters.</summary>
    internal OtherStoreException(ServerAddress one, string cluster, ServerAddress other, string otherCluster)
        : this($"{one} belongs to cluster {ServerError.Printable(cluster)} and {other} to cluster {ServerError.Printable(otherCluster)}; list addresses of only one cluster") =>
        IsOfUri = true;

    /// <summary>The addresses that the user gave are of two clusters. Which one is meant nobody here knows.</summary>
    internal bool IsOfUri { get; }
}
