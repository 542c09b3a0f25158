using System.Globalization;
using System.Net.Sockets;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>Asks the node at one address, and none else, how it stands; each question has a deadline.</summary>
internal sealed class NodeProbe(DoozerUri uri, ServerAddress address, TimeSpan timeout) : INodeProbe, IDisposable
{
    private WireConnection? connection;

    internal ServerAddress Address => address;

    /// <summary>What the node said last; null when it did not answer.</summary>
    internal StatusReport? Report { get; private set; }

    /// <summary>Whether it answered at least once, and so is worth asking again.</summary>
    internal bool HasAnswered { get; private set; }

    /// <summary>Why there is no report.</summary>
    internal string Reason { get; private set; } = "it was not asked";

    /// <summary>What it said to the secret; null when it took it, or said nothing.</summary>
    internal NotAdmittedException? Refusal { get; private set; }

    /// <summary>What came of it, as plain data.</summary>
    internal NodeAnswer Answer => new(address, Report, Reason) { IsRefusal = Refusal is not null };

    /// <summary>Asks for the node's status, over the connection of the last time if that is still there. It never throws because of
    /// the node: that there is no answer is one.</summary>
    internal async Task AskAsync(CancellationToken cancellationToken)
    {
        Report = null;
        try
        {
            Response response = await WithinAsync(ConnectAndAskAsync, cancellationToken);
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
            // What did not answer now would let the next question wait too.
            connection?.Dispose();
            Refusal = exception as NotAdmittedException;
            Reason = Refusal?.Reason ?? exception.Message;
        }
    }

    /// <summary>Reads the files about the members, from a node that has just answered, at a revision that it has.</summary>
    internal Task<MemberFiles> ReadControlFilesAsync(long revision, CancellationToken cancellationToken) =>
        new ControlReader(SendAsync).ReadAsync(revision, cancellationToken);

    /// <summary>Counts leases and locks, likewise.</summary>
    internal Task<LockCounts> CountLocksAsync(long revision, CancellationToken cancellationToken) =>
        LockCounts.ReadAsync(SendAsync, revision, cancellationToken);

    /// <inheritdoc/>
    public async Task<bool> ReachesQuorumAsync(CancellationToken cancellationToken)
    {
        try
        {
            // On a connection of its own: it may stay without an answer, and the other one is still needed.
            Response response = await WithinAsync(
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

    private Task<Response> SendAsync(Request request, CancellationToken cancellationToken)
    {
        WireConnection asked = connection ?? throw new InvalidOperationException("the node has not answered");
        return WithinAsync(deadline => asked.CallAsync(request, deadline), cancellationToken);
    }

    private async Task<Response> ConnectAndAskAsync(CancellationToken cancellationToken)
    {
        if (connection is not { IsOpen: true })
        {
            connection?.Dispose();
            connection = await WireConnection.OpenAsync(uri, address, cancellationToken);
        }

        return await connection.CallAsync(new Request { Verb = DoozerVerb.Status }, cancellationToken);
    }

    private async Task<Response> WithinAsync(
        Func<CancellationToken, Task<Response>> askAsync, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        try
        {
            return await askAsync(deadline.Token);
        }
        catch (SocketException exception)
        {
            throw new CommandException(ConnectFailure.Describe(exception));
        }
        catch (ConnectionLostException exception)
        {
            // A node that does not accept a certificate hangs up without a word. One that has answered accepts it.
            throw uri.Identity is { OwnProblem: not null } identity && !HasAnswered
                ? new NotAdmittedException(address, NotAdmittedException.AfterHangUps(identity))
                : new CommandException(exception.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CommandException(
                string.Create(CultureInfo.InvariantCulture, $"no answer within {timeout.TotalSeconds:0.###} s"));
        }
    }
}
