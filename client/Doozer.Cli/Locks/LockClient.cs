using Doozer.Cli.Calls;
using Orleans.Doozer;

namespace Doozer.Cli.Locks;

/// <summary>The .NET client over a session's transport, for locks, elections and jobs.</summary>
internal sealed class LockClient : IAsyncDisposable
{
    private readonly ClusterConnection connection;
    private readonly CliConsole console;
    private readonly TimeSpan leaseTime;
    private readonly CancellationTokenSource refused = new();
    private string? denial;

    private LockClient(CommandConnection transport, CliConsole console, DoozerClientOptions options)
    {
        (connection, this.console, leaseTime) = (transport.State, console, options.LeaseTime);
        Client = transport.CreateClient(options);
        transport.Denied = reason =>
        {
            denial ??= reason;
            _ = refused.CancelAsync();
        };
        _ = connection.Refused.ContinueWith(_ => refused.Cancel(), TaskScheduler.Default);
    }

    internal DoozerClient Client { get; }

    /// <summary>Gets a token that is canceled when the cluster rejects this process, which then cannot keep a lock.</summary>
    internal CancellationToken Refused => refused.Token;

    /// <summary>Gets the reason for <see cref="Refused"/>, or null.</summary>
    internal string? RejectionReason => denial ?? (connection.Refused.IsCompleted ? connection.Problem : null);

    /// <summary>Gets whether the lease has most of its TTL left. A lock that is lost then may have a new holder.</summary>
    internal bool HasTimeLeft => Client.RenewedAt is { } renewed && console.Time.GetElapsedTime(renewed) < leaseTime / 2;

    /// <summary>Connects, and checks that the node has transactions.</summary>
    /// <param name="session">The session, which must outlive the client.</param>
    /// <param name="console">Provides the clock and standard error.</param>
    /// <param name="options">The lease's TTL and owner, and the request timeout. The other options are set here.</param>
    /// <param name="feature">The feature to name if the node is too old.</param>
    /// <param name="cancellationToken">Cancels connecting.</param>
    internal static async Task<LockClient> OpenAsync(
        Session session, CliConsole console, DoozerClientOptions options, string feature, CancellationToken cancellationToken)
    {
        await session.RequireTransactionsAsync(feature, cancellationToken);

        // An attempt must time out before the lease's renewal is abandoned, at a quarter of the TTL, so that the client moves
        // to another node. The connection already detects a paused node, so silence needs no shorter timeout.
        options.AttemptTimeout = TimeSpan.FromTicks(Math.Min(options.AttemptTimeout.Ticks, options.LeaseTime.Ticks / 5));
        options.SilenceTimeout = options.AttemptTimeout;
        (options.FrontDoors, options.UsesWatchStream) = (1, false);
        (options.WaitsOnlyWithLease, options.LockResponseTimeout) = (true, TimeSpan.FromSeconds(1));
        options.Author = AuthorName.SanitizeClaimed(StampText.CurrentAuthor);
        return new LockClient(session.Connection, console, options);
    }

    /// <summary>Waits for a change without a lease, whose renewals would reveal a partitioned node.</summary>
    internal async Task WaitForChangeAsync(string glob, Revision from, CancellationToken cancellationToken)
    {
        Task change = Client.WaitAsync(glob, from, cancellationToken);
        while (await Task.WhenAny(change, Task.Delay(QuorumCheck.Interval, console.Time, cancellationToken)) != change)
        {
            // A partitioned node fails this linearizable read, and the transport then moves the wait to another node.
            await Client.RevisionAsync(cancellationToken: cancellationToken);
        }

        await change;
    }

    /// <summary>Revokes the lease, which releases the locks.</summary>
    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        if (Client.RenewedAt is not null && ((ILockStore)Client).ReleaseTimeout.HasTimedOut)
        {
            console.WriteError($"doozer: the cluster does not answer; the lock expires within {leaseTime.TotalSeconds:0.#} s");
        }

        // The token source has no timer and stays undisposed, because the transport may still cancel it.
    }
}
