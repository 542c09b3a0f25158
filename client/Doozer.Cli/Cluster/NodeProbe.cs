using System.Globalization;
using System.Net.Sockets;
using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>Queries the status of the node at one address, without failover. Each request has a deadline.</summary>
internal sealed class NodeProbe(DoozerUri uri, ServerAddress address, TimeSpan timeout, TimeProvider time)
    : INodeProbe, IDisposable
{
    private WireConnection? connection;

    internal ServerAddress Address => address;

    /// <summary>The result of the last query; null if the node did not respond.</summary>
    internal StatusReport? Report { get; private set; }

    /// <summary>Whether the node has responded at least once, and is therefore worth querying again.</summary>
    internal bool HasAnswered { get; private set; }

    /// <summary>Why there is no report.</summary>
    internal string Reason { get; private set; } = "it was not asked";

    /// <summary>The node's rejection of the credentials; null if it accepted them or did not respond.</summary>
    internal NotAdmittedException? Rejection { get; private set; }

    /// <summary>The outcome of the last query, as plain data.</summary>
    internal NodeAnswer Answer => new(address, Report, Reason) { IsRefusal = Rejection is not null };

    /// <summary>Gets a client for reads. The node must have just responded.</summary>
    internal IDoozer Client => field ??= new CommandChannel(SendAsync).Client;

    /// <summary>
    /// Queries the node's status, reusing the previous connection if it is open. A failure of the node is recorded in
    /// <see cref="Reason"/> instead of being thrown.
    /// </summary>
    internal async Task QueryAsync(CancellationToken cancellationToken)
    {
        Report = null;
        try
        {
            Response response = await WithTimeoutAsync(ConnectAndQueryAsync, cancellationToken);
            if (response.ErrCode == ServerError.UnknownVerb)
            {
                Reason = "its version does not support 'doozer status'; upgrade it";
            }
            else
            {
                Report = response.HasErrCode
                    ? throw ServerError.From(new Request(), response)
                    : StatusReport.Parser.ParseFrom(response.Value);
                HasAnswered = true;
            }
        }
        catch (InvalidProtocolBufferException)
        {
            Reason = "its answer cannot be decoded";
        }
        catch (CommandException exception)
        {
            // The next request would stall on this connection too.
            connection?.Dispose();
            Rejection = exception as NotAdmittedException;
            Reason = Rejection?.Reason ?? exception.Message;
        }
    }

    /// <summary>Reads the membership files. The node must have just responded, and must have the revision.</summary>
    internal Task<MemberFiles> ReadControlFilesAsync(long revision, CancellationToken cancellationToken) =>
        new ControlReader(Client).ReadAsync(revision, cancellationToken);

    /// <summary>Counts leases and locks. The node must have just responded, and must have the revision.</summary>
    internal Task<LockCounts> CountLocksAsync(long revision, CancellationToken cancellationToken) =>
        LockCounts.ReadAsync(Client, revision, cancellationToken);

    /// <inheritdoc/>
    public async Task<bool> ReachesQuorumAsync(CancellationToken cancellationToken)
    {
        try
        {
            // This request may never be answered, so it uses a separate connection. The main one is still needed.
            Response response = await WithTimeoutAsync(
                async deadline =>
                {
                    using WireConnection own = await WireConnection.OpenAsync(uri, address, deadline);
                    return await own.CallAsync(new Request { Verb = DoozerVerb.Revision }, deadline);
                },
                cancellationToken);
            return !response.HasErrCode;
        }
        catch (CommandException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => connection?.Dispose();

    /// <summary>Sends a request to a node that has just responded, and returns a server error as a response.</summary>
    internal Task<Response> SendAsync(Request request, CancellationToken cancellationToken)
    {
        WireConnection asked = connection ?? throw new InvalidOperationException("the node has not answered");
        var node = new CompatibleConnection(asked, time, static (_, _) => { });
        return WithTimeoutAsync(deadline => node.CallAsync(request, Timeout.InfiniteTimeSpan, deadline), cancellationToken);
    }

    private async Task<Response> ConnectAndQueryAsync(CancellationToken cancellationToken)
    {
        if (connection is not { IsOpen: true })
        {
            connection?.Dispose();
            connection = await WireConnection.OpenAsync(uri, address, cancellationToken);
        }

        return await connection.CallAsync(new Request { Verb = DoozerVerb.Status }, cancellationToken);
    }

    private async Task<Response> WithTimeoutAsync(
        Func<CancellationToken, Task<Response>> sendAsync, CancellationToken cancellationToken)
    {
        using var timer = new CancellationTokenSource(timeout, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timer.Token);
        try
        {
            return await sendAsync(deadline.Token);
        }
        catch (SocketException exception)
        {
            throw new CommandException(ConnectFailure.Describe(exception));
        }
        catch (ConnectionLostException exception)
        {
            // A node that rejects a certificate closes the connection silently. A node that has responded has accepted it.
            throw uri.Identity is { OwnProblem: not null } identity && !HasAnswered
                ? new NotAdmittedException(address, NotAdmittedException.DescribeDisconnects(identity))
                : new CommandException(exception.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CommandException(
                string.Create(CultureInfo.InvariantCulture, $"no answer within {timeout.TotalSeconds:0.###} s"));
        }
    }
}
