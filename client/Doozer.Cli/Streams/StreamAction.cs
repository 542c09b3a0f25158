using Doozer.Cli.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Streams;

namespace Doozer.Cli.Streams;

/// <summary>Retries or discards the selected batches, and reports the result.</summary>
internal sealed class StreamAction(VerbContext context, IDoozer doozer, StreamScanner scanner, StreamSelector selector)
{
    internal bool IsJson { get; init; }

    internal bool IsDryRun { get; init; }

    internal bool IsForced { get; init; }

    private StreamRepair Repair =>
        field ??= new((path, cancellationToken) => doozer.GetAsync(path, default, cancellationToken), CommitAsync);

    private bool IsAll => selector is { Batch: null, Stream: null };

    internal async Task RetryAsync(List<StreamReport> streams, CancellationToken cancellationToken)
    {
        List<SelectedBatch> batches = selector.FindToRetry(streams);
        if (batches.Count == 0 && !IsAll)
        {
            throw new ExitException(
                $"nothing was retried, because {context.Arguments[1]} has not failed; queued batches are delivered automatically",
                ExitCode.RevisionMismatch);
        }

        if (StreamRepair.WarnOfRetry(batches.Select(each => each.Batch)) is { } warning)
        {
            context.Console.WriteWarning(warning);
        }

        await RunAsync("retry", "retried", batches, Repair.RetryAsync, cancellationToken);
    }

    internal async Task DiscardAsync(List<StreamReport> streams, bool includesQueued, CancellationToken cancellationToken)
    {
        List<SelectedBatch> batches = selector.FindToDiscard(streams, includesQueued);
        if (batches.Count == 0 && !IsAll)
        {
            string remedy = streams[0].Stuck is { IsWaiting: true }
                ? StreamAdvice.DescribeWait(streams[0])
                : "name a batch, or add --queued to delete the whole backlog, without scheduled batches";
            throw new ExitException(
                $"nothing was discarded, because {selector.Stream} has no failed batch, and none that is known to block it; "
                    + remedy,
                ExitCode.RevisionMismatch);
        }

        if (!IsDryRun && await FindWarningAsync(batches, cancellationToken) is { } warning)
        {
            await context.ConfirmAsync(warning, IsForced, "add --force, or list them with --dry-run", cancellationToken);
        }

        await RunAsync("discard", "discarded", batches, Repair.DiscardAsync, cancellationToken);
        int kept = streams.Sum(stream => stream.Backlog) - batches.Count(each => each.Batch.IsQueued);
        if (kept > 0)
        {
            string release = IsAll && streams.Any(stream => stream.Blocker is not null)
                ? "; to release a blocked stream, discard it by its name"
                : "";
            context.Console.WriteError($"the backlog of {StreamText.Count(kept)} is kept for delivery{release}");
        }

        if (streams.Find(stream => stream.Stuck is { IsWaiting: true }) is { } waiting)
        {
            context.Console.WriteError(StreamAdvice.DescribeWait(waiting));
        }
    }

    private async Task<bool> CommitAsync(DoozerTransaction transaction, CancellationToken cancellationToken) =>
        (await doozer.CommitAsync(transaction, null, cancellationToken)).Succeeded;

    private async Task<string?> FindWarningAsync(List<SelectedBatch> batches, CancellationToken cancellationToken)
    {
        if (selector.Batch is null)
        {
            return batches.Count == 0 ? null : StreamAdvice.WarnOfDiscard(batches);
        }

        BatchDetails? details = await scanner.ReadAsync(batches[0], cancellationToken);
        return StreamAdvice.WarnOfDiscard(batches[0].Batch, details?.Events.Count ?? 0);
    }

    private async Task RunAsync(
        string action, string past, List<SelectedBatch> batches,
        Func<IEnumerable<SelectedBatch>, CancellationToken, Task> runAsync, CancellationToken cancellationToken)
    {
        try
        {
            await runAsync(IsDryRun ? [] : batches, cancellationToken);
        }
        catch (Exception exception) when (exception is DoozerException or OperationCanceledException)
        {
            string cause = exception is DoozerException ? exception.Message : "the command was interrupted or has timed out";
            throw new ExitException(
                $"{cause}; {Repair.Done.Count} of {StreamText.Count(batches.Count)} are known to be {past}; 'doozer streams' "
                    + "lists the rest",
                ExitCode.Failure);
        }

        List<SelectedBatch> taken = IsDryRun ? batches : Repair.Done;
        if (IsJson)
        {
            var change = new StreamChange(action, IsDryRun, [.. taken.Select(each => each.Batch)], Repair.Gone.Count);
            context.Output.Write(StreamJson.Format(change));
        }
        else if (IsDryRun)
        {
            context.Output.Write($"{StreamText.Batches(batches)}would {action} {StreamText.Count(batches.Count)}\n");
        }
        else
        {
            string streams = taken.Count > 0 ? $" of {StreamAdvice.DescribeStreams(taken)}" : "";
            string gone = Repair.Gone.Count > 0 ? $"; {Repair.Gone.Count} had been delivered or removed meanwhile" : "";
            context.Output.Write($"{past} {StreamText.Count(taken.Count)}{streams}{gone}\n");
        }

        await context.Output.FlushAsync(cancellationToken);
    }
}
