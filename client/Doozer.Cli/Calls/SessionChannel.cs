using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>The channel of a session, which also writes. After a cancellation, the outcome of a write is unknown.</summary>
internal sealed class SessionChannel(Session session, CliConsole console) : CommandChannel(session.SendAsync)
{
    private const int MaxRatePauseMs = 5000;

    // At the lowest rate, a full transaction delays the next one by 128 s.
    private static readonly TimeSpan MaxRateWait = TimeSpan.FromMinutes(3);

    protected override async Task<(ReadStatus Status, Response Response)> CallAsync(
        int verb, IMessage call, CancellationToken cancellationToken, string? author = null)
    {
        if (call is not TransactionCall transaction)
        {
            return await base.CallAsync(verb, call, cancellationToken);
        }

        Response response = await CommitPacedAsync(transaction, cancellationToken);
        foreach (string unbound in TransactionAnswer.Parser.ParseFrom(response.Value).Unbound)
        {
            console.WriteWarning($"{ServerError.Printable(unbound)} was ephemeral, and this write took it from its lease; "
                + "it now remains until it is deleted, for example with 'doozer rm'");
        }

        return (default, response);
    }

    protected override async Task<GetReply> GetAfterCommitAsync(
        string path, Revision revision, CancellationToken cancellationToken)
    {
        try
        {
            return await Get(new(path, DoozerRead.At(revision)), cancellationToken);
        }
        catch (Exception failure) when (failure is CommandException or OperationCanceledException)
        {
            // Any other error of a command means that nothing was changed.
            string cause = failure is CommandException ? failure.Message : "interrupted";
            throw new OutcomeUnknownException($"the transaction was committed, but its read of {path} failed: {cause}");
        }
    }

    /// <summary>Commits a transaction, and waits while it exceeds the rate of an access token.</summary>
    private async Task<Response> CommitPacedAsync(TransactionCall call, CancellationToken cancellationToken)
    {
        long started = console.Time.GetTimestamp();
        while (true)
        {
            try
            {
                return await CommitOnceAsync(call, cancellationToken);
            }
            catch (ServerErrorException rejection)
                when (rejection.RetryAfterMs > 0 && console.Time.GetElapsedTime(started) < MaxRateWait)
            {
                // An operator may raise the rate meanwhile, so a long wait is split.
                TimeSpan pause = RetrySchedule.Default.Spread(Math.Min(rejection.RetryAfterMs, MaxRatePauseMs));
                await Task.Delay(pause, console.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (cancellationToken.IsCancellationRequested)
                {
                    // The rejection explains the wait, and a timeout would not.
                    throw;
                }
            }
        }
    }

    private async Task<Response> CommitOnceAsync(TransactionCall call, CancellationToken cancellationToken)
    {
        StatusReport report = await session.TryGetReportAsync(cancellationToken) ?? throw Session.TooOld("transactions");
        long bytes = call.Then.Concat(call.Otherwise).Sum(write => (long)write.Value.Length);
        if (bytes > Session.BytesMaxOf(report))
        {
            // The node would close the connection without reading the request.
            throw new CommandException($"{Session.DescribeLimit(bytes, Session.BytesMaxOf(report))}; nothing was changed");
        }

        call.Id.Since = report.AppliedSlot;
        return (await base.CallAsync(DoozerVerb.Transaction, call, cancellationToken)).Response;
    }
}
