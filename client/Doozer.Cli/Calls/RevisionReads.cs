using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>
/// Sends the reads at a revision. A node that lacks the revision holds or refuses them, and a partitioned node never gets it.
/// </summary>
internal sealed class RevisionReads(
    RawCaller caller, CommandConnection connection, QuorumCheck quorum, TimeSpan outageTimeout, TimeProvider time)
{
    /// <summary>Determines whether a request is such a read. A long poll ends on its own, and does not count.</summary>
    internal static bool Includes(Request request) =>
        request.HasRev && request.Verb is not (DoozerVerb.Follow or DoozerVerb.Set or DoozerVerb.Delete);

    /// <summary>
    /// Sends a read. If the command has seen the revision, it waits out a missing quorum, so that a failover to a lagging node
    /// does not truncate its output.
    /// </summary>
    /// <exception cref="CommandException">No node has had a quorum for the outage timeout.</exception>
    internal async Task<Response> SendAsync(Request request, CancellationToken cancellationToken)
    {
        bool hasSeenRevision = request.Rev <= connection.NewestRevision;
        var deadline = new CallDeadline(time, outageTimeout, connection.State.Progress);
        for (int attempt = 0; ; attempt++)
        {
            Response response = await SendOnceAsync(request, cancellationToken);
            if (!hasSeenRevision || TcpMessages.ToStatus(response).Error != DoozerErrorCode.Unavailable)
            {
                return response;
            }

            if (deadline.IsExpired)
            {
                throw CreateError(request);
            }

            await connection.State.Retry.PauseAsync(attempt, deadline.Remaining, time, cancellationToken);
        }
    }

    private static CommandException CreateError(Request request) =>
        QuorumCheck.CreateError($"cannot read revision {request.Rev}");

    private async Task<Response> SendOnceAsync(Request request, CancellationToken cancellationToken)
    {
        Task<Response> call = caller.CallAsync(request, cancellationToken);
        while (!call.IsCompleted)
        {
            await ((Task)call).WaitAsync(QuorumCheck.Interval, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // A node that has the revision needs no quorum, however slow the transfer is.
            bool isHeld = !call.IsCompleted && request.Rev > connection.NodeRevision;
            if (isHeld && !await quorum.MayWaitAsync(cancellationToken))
            {
                throw CreateError(request);
            }
        }

        Response response = await call;
        if (!response.HasErrCode)
        {
            quorum.Reset();
        }

        return response;
    }
}
