using System.Globalization;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Creates and describes the messages of watches. Changes are written as "/a@10 /b@11".</summary>
internal static class Script
{
    /// <summary>The result of <see cref="Drain"/> for a watch that will deliver no more changes.</summary>
    public const string Closed = "closed";

    public static WatchStreamChanged Accepted { get; } = new(default, []);

    public static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    public static ReadStatus At(long revision) => new(DoozerErrorCode.None, null, new(revision), revision);

    public static ReadStatus Failure(DoozerErrorCode error) => new(error, "scripted error", default, 0);

    public static WatchStreamChanged Refused(string glob, DoozerErrorCode error) =>
        new(default, [new(glob, error, "scripted error")]);

    public static DoozerEvent[] Changes(string text) =>
    [
        .. from change in text.Split(' ', StringSplitOptions.RemoveEmptyEntries)
           let parts = change.Split('@')
           let revision = long.Parse(parts[1], CultureInfo.InvariantCulture)
           select new DoozerEvent(DoozerEventKind.Set, parts[0], default, new(revision), null),
    ];

    public static DoozerEvent Sized(long revision, int bytes, int previousBytes = 0) =>
        new(DoozerEventKind.Set, "/a", new byte[bytes], new(revision), new("/a", new byte[previousBytes], new(1)));

    /// <summary>Creates a page of a stream that has reached the node's revision.</summary>
    public static WatchStreamReply Page(string changes, long next, long update = 1) =>
        new(At(next - 1), Changes(changes), new(next), update) { CompleteThrough = new(next - 1) };

    /// <summary>Creates a page of the history. Without the node's revision, it is the last, which alone ends a transaction.</summary>
    public static WatchReply History(string changes, long next, long? revision = null) =>
        new(At(revision ?? next - 1), Changes(changes), new(next))
        {
            CompleteThrough = revision >= next ? default : new(revision ?? next - 1),
        };

    public static WatchReply History(DoozerErrorCode error) => new(Failure(error), [], default);

    public static string Describe(IEnumerable<DoozerEvent> changes) =>
        string.Join(' ', changes.Select(change => $"{change.Path}@{change.Revision.Value}"));

    /// <summary>Describes an update as "+/added@10 -/removed".</summary>
    public static string Describe(WatchStreamChange update) => string.Join(
        ' ', update.Added.Select(added => $"+{added.Glob}@{added.From.Value}").Concat(update.Removed.Select(glob => $"-{glob}")));

    /// <summary>Returns the result of a task that must have completed, so that a test fails instead of hanging.</summary>
    public static T ResultOf<T>(Task<T> task)
    {
        Assert.True(task.IsCompleted, "the task is still waiting");
        return task.GetAwaiter().GetResult();
    }

    /// <summary>Describes the changes that a reader receives without waiting. It throws the error of a failed read.</summary>
    public static string Drain(Subscription subscription)
    {
        using var stop = new CancellationTokenSource();
        var read = subscription.ReadAsync(stop.Token).AsTask();
        if (!read.IsCompleted)
        {
            stop.Cancel();
            return "";
        }

        return ResultOf(read) is { } page ? Describe(page.Events) : Closed;
    }
}
