using Doozer.Cli.CommandLine;
using Orleans.Doozer;

namespace Doozer.Cli.Streams;

/// <summary>Retries or discards the selected batches, and reports the result.</summary>
internal sealed class StreamAction(VerbContext context, IDoozer doozer, StreamScanner scanner, StreamSelector selector)
{
    private readonly StreamRepair repair = new(
        (path, cancellationToken) => doozer.GetAsync(path, default, cancellationToken),
        async (transaction, cancellationToken) => (await doozer.CommitAsync(transaction, null, cancellationToken)).Succeeded);

    internal bool IsJson { get; init; }

    internal bool IsDryRun { get; init; }

    internal bool IsForced { get; init; }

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

        await RunAsync("retry", "retried", batches, repair.RetryAsync, cancellationToken);
        if (repair.Done.Count > 0)
        {
            context.Console.WriteError($"{StreamRepair.RetryWarning} If it fails again, it gets a new ID.");
        }
    }

    internal async Task DiscardAsync(List<StreamReport> streams, bool includesQueued, CancellationToken cancellationToken)
    {
        List<SelectedBatch> batches = selector.FindToDiscard(streams, includesQueued);
        if (batches.Count == 0 && !IsAll)
        {
            throw new ExitException(
                $"nothing was discarded, because {selector.Stream} has no failed batch, and none that is known to block it; name "
                    + "a batch, or add --queued to delete the whole backlog",
                ExitCode.RevisionMismatch);
        }

        if (!IsDryRun && await FindWarningAsync(batches, cancellationToken) is { } warning)
        {
            await context.ConfirmAsync(warning, IsForced, "add --force, or list them with --dry-run", cancellationToken);
        }

        await RunAsync("discard", "discarded", batches, repair.DiscardAsync, cancellationToken);
        int kept = streams.Sum(stream => stream.Backlog) - batches.Count(each => !each.Batch.IsFailed);
        if (kept > 0)
        {
            string release = IsAll && streams.Any(stream => stream.Blocker is not null)
                ? "; to release a blocked stream, discard it by its name"
                : "";
            context.Console.WriteError($"the backlog of {StreamText.Count(kept)} is kept for delivery{release}");
        }

        if (repair.Done.Select(each => StreamAdvice.DescribeHang(each.Batch)).OfType<string>().FirstOrDefault() is { } hang)
        {
            context.Console.WriteError(hang);
        }
    }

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
                $"{cause}; {repair.Done.Count} of {StreamText.Count(batches.Count)} are known to be {past}; 'doozer streams' "
                    + "lists the rest",
                ExitCode.Failure);
        }

        List<SelectedBatch> taken = IsDryRun ? batches : repair.Done;
        if (IsJson)
        {
            var change = new StreamChange(action, IsDryRun, [.. taken.Select(each => each.Batch)], repair.Gone.Count);
            context.Output.Write(StreamJson.Format(change));
        }
        else if (IsDryRun)
        {
            context.Output.Write($"{StreamText.Batches(batches)}would {action} {StreamText.Count(batches.Count)}\n");
        }
        else
        {
            string streams = taken.Count > 0 ? $" of {StreamAdvice.DescribeStreams(taken)}" : "";
            string gone = repair.Gone.Count > 0 ? $"; {repair.Gone.Count} had been delivered or removed meanwhile" : "";
            context.Output.Write($"{past} {StreamText.Count(taken.Count)}{streams}{gone}\n");
        }

        await context.Output.FlushAsync(cancellationToken);
    }
}
