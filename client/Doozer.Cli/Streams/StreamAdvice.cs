using Orleans.Doozer;

namespace Doozer.Cli.Streams;

/// <summary>Decides which command to suggest next, and which discard needs the operator's consent.</summary>
internal static class StreamAdvice
{
    /// <summary>Suggests the batch that explains a stream's problem. Unlike a stream's name, its ID is unique.</summary>
    internal static string? AfterList(StreamReport stream, string program)
    {
        BatchReport? cause = stream.Blocker ?? stream.Batches.LastOrDefault(batch => batch.IsFailed);
        return cause is null ? null : $"to see why {stream.Stream} is {stream.Status}: {Command(program, "show", cause)}";
    }

    internal static IEnumerable<string> AfterShow(BatchReport batch, string program)
    {
        if (batch.IsFailed)
        {
            yield return $"to deliver it again, once the cause is repaired: {Command(program, "retry", batch)}";
            yield return $"to delete it: {Command(program, "discard", batch)}";
        }
        else if (batch.IsBlocking)
        {
            yield return $"its delivery is repeated automatically; to delete it, so that its stream continues: "
                + Command(program, "discard", batch);
            if (DescribeHang(batch) is { } hang)
            {
                yield return hang;
            }
        }
    }

    /// <summary>Explains why discarding a blocking batch may not release its stream, or returns null.</summary>
    internal static string? DescribeHang(BatchReport batch) => batch.IsBlocking && batch.Failure?.IsUnanswered() == true
        ? "a discard does not interrupt a running handler; if the subscriber hangs, restart its process"
        : null;

    /// <summary>Returns the warning before a batch that was named is discarded, or null if that holds no surprise.</summary>
    internal static string? WarnOfDiscard(BatchReport batch, int events)
    {
        if (!batch.IsFailed && !batch.IsBlocking)
        {
            return $"batch {batch.Id} has not failed, and is not known to block its stream; its events will never be delivered";
        }

        return events > 1 ? $"batch {batch.Id} has {events} events, and all of them will be deleted" : null;
    }

    /// <summary>Returns the warning before the batches of one stream or of all are discarded.</summary>
    internal static string WarnOfDiscard(List<SelectedBatch> batches)
    {
        List<string> parts = [];
        AddPart("failed", batches.Count(each => each.Batch.IsFailed));
        AddPart("blocking", batches.Count(each => each.Batch.IsBlocking));
        AddPart("healthy queued", batches.Count(each => each.Batch is { IsFailed: false, IsBlocking: false }));
        string counts = string.Join(" and ", parts);
        return $"this deletes {counts} of {DescribeStreams(batches)}; no subscriber will get those events";

        void AddPart(string state, int count)
        {
            if (count > 0)
            {
                parts.Add($"{count} {state} {(count == 1 ? "batch" : "batches")}");
            }
        }
    }

    internal static string DescribeStreams(List<SelectedBatch> batches)
    {
        int streams = batches.Select(each => each.Stream).Distinct().Count();
        return streams == 1 ? batches[0].Stream.Stream : $"{streams} streams";
    }

    private static string Command(string program, string action, BatchReport batch)
    {
        // Only a file that was not published has another name, which need not be unique.
        string target = batch.Id.All(char.IsAsciiDigit) ? batch.Id : batch.Path;
        return $"{program} streams {action} {ShellWord.Of(target)}";
    }
}
