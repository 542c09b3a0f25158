using Orleans.Doozer;
using Orleans.Doozer.Operations.Streams;

namespace Doozer.Cli.Streams;

/// <summary>Decides which command to suggest next, and which discard needs the operator's consent.</summary>
internal static class StreamAdvice
{
    private const string Hang =
        "if the handler hangs, first discard by its ID any queued batch that would make it hang again, and then restart its "
        + "silo; a discard alone interrupts no running handler";

    private const string UnknownCause =
        $"{FailureHints.UnknownCause}, so the batch may be healthy; set DOOZER_ENCRYPTION_KEY_FILE, or read the silos' logs";

    /// <summary>Suggests the batch that explains a stream's problem. Unlike a stream's name, its ID is unique.</summary>
    internal static string? AfterList(StreamReport stream, string program)
    {
        if (stream.Stuck is { IsWaiting: true })
        {
            return DescribeWait(stream);
        }

        if ((stream.Blocker ?? stream.Batches.LastOrDefault(batch => batch.IsFailed)) is { } cause)
        {
            return $"to see why {stream.Stream} is {stream.Status}: {Command(program, "show", cause)}";
        }

        if (stream.Overdue > 0)
        {
            return $"no silo has moved the overdue events of {stream.Stream} to their queue; {FailureHints.OverdueRemedy}";
        }

        return stream.IsDelayed
            ? $"no cause is recorded for the delay of {stream.Stream}; if its backlog does not shrink, check that the "
                + "application's silos run and add this provider, and that the store and their token's quota are not full; their "
                + "logs have the cause"
            : null;
    }

    internal static IEnumerable<string?> AfterShow(BatchReport batch, string program)
    {
        if (batch.LacksRoom)
        {
            yield return $"a subscriber has no room for its writes, so {FailureHints.RoomRemedy}";
        }
        else if (batch is { IsWaiting: true, HasUnknownCause: true })
        {
            yield return UnknownCause;
        }
        else if (batch.IsWaiting)
        {
            yield return "the batch waits for its subscriber, whose handler may be busy with an earlier batch";
        }

        yield return DescribeHang(batch);
        if (batch.IsFailed)
        {
            yield return StreamRepair.WarnOfRetry([batch]);
            yield return $"to deliver it again, once the cause is repaired: {Command(program, "retry", batch)}";
            yield return $"to delete it: {Command(program, "discard", batch)}";
        }
        else if (batch.IsBlocking)
        {
            yield return $"its delivery is repeated automatically; to delete it, so that its stream continues: "
                + Command(program, "discard", batch);
        }
        else if (batch.IsOverdue)
        {
            yield return $"no silo has moved the batch to its queue; {FailureHints.OverdueRemedy}";
        }
    }

    internal static string DescribeWait(StreamReport stream) => stream.Stuck switch
    {
        { LacksRoom: true } => $"a subscriber of {stream.Stream} has no room for its writes, so {FailureHints.RoomRemedy}",
        { HasUnknownCause: true } => $"a batch of {stream.Stream} waits; {UnknownCause}",
        _ => $"a subscriber of {stream.Stream} does not answer; {Hang}",
    };

    /// <summary>Explains how to release a subscriber that has not answered for a batch, or returns null.</summary>
    internal static string? DescribeHang(BatchReport? batch) => batch?.Failure?.IsUnanswered() == true ? Hang : null;

    /// <summary>Returns the warning before a batch that was named is discarded, or null if that holds no surprise.</summary>
    internal static string? WarnOfDiscard(BatchReport batch, int events)
    {
        if (batch.IsScheduled)
        {
            return $"batch {batch.Id} is scheduled, and has not failed; its events will never be delivered";
        }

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
