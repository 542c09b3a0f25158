using Doozer.Cli.CommandLine;
using Orleans.Doozer.Operations.Streams;

namespace Doozer.Cli.Streams;

/// <summary>Prints the list of streams, one stream, or one batch.</summary>
/// <param name="context">The command.</param>
/// <param name="isJson">Whether to print JSON.</param>
/// <param name="limit">The most rows to print.</param>
internal sealed class StreamQuery(VerbContext context, bool isJson, int limit)
{
    internal Task ListAsync(List<StreamReport> streams, CancellationToken cancellationToken)
    {
        List<StreamReport> shown = [.. streams.Take(limit)];
        context.Output.Write(isJson ? StreamJson.Format(new StreamList(shown)) : StreamText.List(shown));
        string? advice = streams.Count > 0
            ? StreamAdvice.AfterList(streams[0], context.Options.Program)
            : "no stream with queued or failed batches was found";
        return FinishAsync(streams.Count, "streams", [advice], cancellationToken);
    }

    internal Task ShowAsync(StreamReport stream, CancellationToken cancellationToken)
    {
        List<BatchReport> shown = [.. stream.Batches.Take(limit)];
        context.Output.Write(isJson ? StreamJson.Format(new StreamBatches(stream, shown)) : StreamText.Details(stream, shown));
        string? advice = StreamAdvice.AfterList(stream, context.Options.Program);
        return FinishAsync(stream.Batches.Count, "batches", [advice], cancellationToken);
    }

    internal Task ShowAsync(SelectedBatch selected, BatchDetails details, CancellationToken cancellationToken)
    {
        context.Output.Write(isJson ? StreamJson.Format(details) : StreamText.Details(selected.Stream, details));
        return FinishAsync(1, "batches", StreamAdvice.AfterShow(selected.Batch, context.Options.Program), cancellationToken);
    }

    // The notes follow the output, so that a long list does not scroll them away.
    private async Task FinishAsync(int count, string rows, IEnumerable<string?> advice, CancellationToken cancellationToken)
    {
        await context.Output.FlushAsync(cancellationToken);
        if (count > limit)
        {
            context.Console.WriteError($"doozer: only the first {limit} of {count} {rows} are listed; --limit shows more");
        }

        foreach (string line in isJson ? [] : advice.OfType<string>())
        {
            context.Console.WriteError(line);
        }
    }
}
