using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Locks;
using Orleans.Doozer;

namespace Doozer.Cli.Verbs;

/// <summary>The base of <c>lock</c> and <c>elect</c>, which run a command while holding a lock.</summary>
internal abstract class LockingVerb : Verb
{
    protected const string CommonHelp = """
          -t TIME       how long to wait (default: indefinitely); 0 does not wait
          --lease TIME  the lease TTL: how long waiters are blocked if this machine fails,
                        from 1s to 24h (default 20s)

        The lock is lost if the cluster is unreachable for most of the TTL. It is lost
        immediately if the lease is revoked, the lock's file is deleted, or the cluster no
        longer accepts your token or secret. The command and its descendants then receive
        SIGTERM, and SIGKILL after a tenth of the TTL (at most 2s if the lock was lost
        immediately). On Windows, they are killed immediately, and Ctrl-C reaches the
        command through the console.

        Signals that doozer receives are forwarded to the command. If a signal stops it, or
        its exit code is 129 to 192, as when a shell's program was killed, its descendants
        receive SIGTERM, and the lock is held until they exit. If doozer is killed with
        'kill -9', Linux kills the command too, but not its descendants.

        The command's environment contains:
          DOOZER_LOCK_TOKEN  the fencing token, which increases with each acquisition; make
                             other systems reject writes that carry a lower token
          DOOZER_LOCK_FILE   a file that exists while the lock is held; begin a transaction
                             with "if $DOOZER_LOCK_FILE exists" (see 'doozer help txn')

        Exit codes, in addition to those of the command:
          123  the lock was lost, and the command or its remaining descendants were terminated
          124  the lock was not acquired within the timeout (-t)
          125  the cluster rejected the request or did not answer; the command did not run
          126  the command cannot be executed
          127  the command was not found

        """;

    private static readonly TimeSpan DefaultLease = TimeSpan.FromSeconds(20);

    // A very short -t limits the wait for another holder, and still leaves time to connect.
    private static readonly TimeSpan MinConnectTimeout = TimeSpan.FromSeconds(1);

    private static readonly VerbOption<TimeSpan?> LeaseTime = VerbOption.Duration("--lease");

    internal override int ArgumentsMin => 1;

    internal override int ArgumentsMax => 1;

    internal override bool TakesCommand => true;

    internal override bool HandlesTimeout => true;

    internal override IEnumerable<VerbOption> OwnOptions => [LeaseTime];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        TimeSpan leaseTime = context.Get(LeaseTime) ?? DefaultLease;
        if (leaseTime < TimeSpan.FromSeconds(1) || leaseTime > TimeSpan.FromHours(24) || context.Arguments[0].Length == 0)
        {
            throw new UsageException("the name must not be empty, and --lease must be from 1s to 24h", Name);
        }

        try
        {
            return await RunAsync(context, leaseTime, cancellationToken);
        }
        catch (Exception exception) when (ExitCode.IsOrdinary(exception))
        {
            throw new ExitException(exception.Message, ExitCode.LockFailure);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new ExitException(
                $"interrupted while waiting for {DescribeTarget(context.Arguments[0])}", ExitCode.LockFailure);
        }
    }

    /// <summary>Describes the lock or leadership for messages.</summary>
    protected abstract string DescribeTarget(string name);

    /// <summary>Returns the hint that explains how to find the holder after a timeout.</summary>
    protected abstract string HolderHint(VerbContext context);

    /// <summary>Returns the name of the lock for the verb's name argument.</summary>
    protected virtual string LockOf(string name) => name;

    /// <summary>Publishes the holder to other clients; returns false if the lock is already lost.</summary>
    protected virtual Task<bool> TryPublishAsync(VerbContext context, IDoozerLock held) => Task.FromResult(true);

    private async Task<int> RunAsync(VerbContext context, TimeSpan leaseTime, CancellationToken cancellationToken)
    {
        string name = context.Arguments[0];
        long started = context.Console.Time.GetTimestamp();
        using var signals = new CommandSignals();
        using Session session = await context.OpenSessionAsync(cancellationToken);
        session.ReportOutages();
        await using LockClient client = await ConnectAsync(context, session, leaseTime, cancellationToken);
        IDoozerLock held;
        try
        {
            held = await AcquireAsync(context, client.Client, started, cancellationToken) ?? throw new ExitException(
                $"{DescribeTarget(name)} was not acquired within the timeout; {HolderHint(context)}", ExitCode.LockTimeout);
        }
        catch (DoozerException exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException)
        {
            throw NotAcquired(leaseTime, context.Options.Timeout > TimeSpan.Zero
                ? CommandTree.TimeoutMessage
                : $"connection lost: no answer for {session.OutageTimeout.TotalSeconds:0} s; {exception.Message}");
        }

        string file = DoozerWrite.AppendedPath(LockFile.PathOf(held.Name), held.Token);
        if (session.UsesToken)
        {
            session.Connection.Reconnected = () => _ = ConfirmAsync(held, file);
        }

        using var lost = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, client.Refused);
        int? status = await LockedCommand.RunAsync(context, signals, held.Token, file, [], Grace, lost.Token, cancellationToken);
        string reason = client.RejectionReason is { } refusal ? $": {refusal}" : "";
        return status ?? throw new ExitException(
            $"{DescribeTarget(name)} was lost, so the command was terminated{reason}", ExitCode.LockLost);

        TimeSpan Grace() => (client.HasTimeLeft && leaseTime > DefaultLease ? DefaultLease : leaseTime) / 10;
    }

    private static async Task<LockClient> ConnectAsync(
        VerbContext context, Session session, TimeSpan leaseTime, CancellationToken cancellationToken)
    {
        TimeSpan timeout = context.Options.Timeout > TimeSpan.Zero
            ? Clamp(context.Options.Timeout, MinConnectTimeout)
            : Timeout.InfiniteTimeSpan;
        using var deadline = new CancellationTokenSource(timeout, context.Console.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var options = new DoozerClientOptions
        {
            LeaseTime = leaseTime,
            Owner = context.Owner,
            RequestTimeout = session.OutageTimeout,
        };
        try
        {
            return await LockClient.OpenAsync(session, context.Console, options, "locks", linked.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw NotAcquired(leaseTime, CommandTree.TimeoutMessage);
        }
    }

    private static TimeSpan Clamp(TimeSpan timeout, TimeSpan min) =>
        new(Math.Clamp(timeout.Ticks, min.Ticks, CallDeadline.MaxTimeout.Ticks));

    private static ExitException NotAcquired(TimeSpan leaseTime, string reason) => new(
        $"{reason}; the lock was not acquired, and any queue entry expires with its lease within {leaseTime.TotalSeconds:0.#} s",
        ExitCode.LockFailure);

    private async Task<IDoozerLock?> AcquireAsync(
        VerbContext context, DoozerClient client, long started, CancellationToken cancellationToken)
    {
        while (true)
        {
            // Zero would mean not to wait for a holder, so the remaining time stays above it.
            TimeSpan timeout = !context.Options.HasTimeout ? Timeout.InfiniteTimeSpan
                : context.Options.Timeout <= TimeSpan.Zero ? TimeSpan.Zero
                : Clamp(context.Options.Timeout - context.Console.Time.GetElapsedTime(started), TimeSpan.FromMilliseconds(1));
            IDoozerLock? held = await client.TryAcquireLockAsync(LockOf(context.Arguments[0]), timeout, cancellationToken);
            if (held is null || await TryPublishAsync(context, held).WaitAsync(cancellationToken))
            {
                return held;
            }
        }
    }

    /// <summary>
    /// Checks that the access token still permits deleting the lock's file, as a holder must be able to. Reduced permissions may
    /// still allow renewing the lease and watching. The delete is in the else branch, so it does not run while the file exists.
    /// </summary>
    private static async Task ConfirmAsync(IDoozerLock held, string file)
    {
        try
        {
            await held.Transaction().Else().Delete(file).CommitAsync();
        }
        catch (Exception exception) when (exception is DoozerException or ObjectDisposedException)
        {
            // The transport reports a denial to the lock client. Otherwise, the lock was released or the cluster is unreachable.
        }
    }
}
