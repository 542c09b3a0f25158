using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Replication;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Marks a stopping node as leaving in one store, and waits until <see cref="Replica.MayStop"/>.</summary>
/// <remarks>Like the host's shutdown timeout, the waits use real time.</remarks>
internal sealed partial class StoreDeparture(StoreHost host, StoreNode node, StoreHostServices services)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);

    // When a whole cluster stops, the last nodes have no majority that could record their marks.
    private static readonly TimeSpan OptionalMarkTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Gets whether the store's leader moves this node's vote if necessary.</summary>
    public bool IsEnabled => services.Options is { HandOverVotes: true, Voters: > 0 } && host.Format >= StoreFormat.Handover;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (!IsEnabled || host.Machine is not { } machine || ControlFiles.Nodes(machine.Current).Count < 2)
        {
            return;
        }

        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var started = TimeProvider.System.GetTimestamp();
        var mark = MarkAsync(done.Token);
        try
        {
            // A silo that has faulted or was declared dead can no longer take part.
            while (host.Failure is null && IsActive(host.Self) && !await MayStopAsync(mark, started, cancellationToken))
            {
                await Task.Delay(PollInterval, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            LogTimedOut(services.Logger, host.Store);
        }

        mark.Ignore();
        await done.CancelAsync();
    }

    private bool IsActive(NodeId other) => services.Locator.Find(other.Value) is not null;

    private async Task<Revision> MarkAsync(CancellationToken cancellationToken)
    {
        var path = ControlFiles.NodeFile(host.Self, NodeFileNames.Leaving);
        while (true)
        {
            var reply = await node.WriteAsNodeAsync(path, "true"u8.ToArray(), Revision.Clobber, cancellationToken);
            if (reply.Error == DoozerErrorCode.None)
            {
                return reply.Revision;
            }

            StoreLogMessages.RegistrationFailed(services.Logger, host.Store, reply.Detail ?? $"{reply.Error}");
            await Task.Delay(PollInterval, cancellationToken);
        }
    }

    private async Task<bool> MayStopAsync(Task<Revision> mark, long started, CancellationToken cancellationToken)
    {
        Revision? revision = mark.IsCompletedSuccessfully ? await mark : null;
        if (revision is null && TimeProvider.System.GetElapsedTime(started) < OptionalMarkTimeout)
        {
            return false;
        }

        var verdict = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        host.Post(new ActionInput((replica, _, _) => verdict.SetResult(replica.MayStop(revision, IsActive))));
        return await verdict.Task.WaitAsync(cancellationToken);
    }

    [LoggerMessage(60, LogLevel.Warning,
        "Store {Store}: this node stops although the leader has not confirmed that a quorum remains. Keep its data until "
        + "'doozer status' reports a quorum, and start it again otherwise.")]
    private static partial void LogTimedOut(ILogger logger, string store);
}
