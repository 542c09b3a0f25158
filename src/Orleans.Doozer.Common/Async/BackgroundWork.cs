using System.Diagnostics;

namespace Orleans.Doozer;

/// <summary>
/// Marks the asynchronous flows of Doozer's own loops, whose requests start no trace. Unlike an unsampled activity, the mark
/// cannot hide the spans of an application's callback.
/// </summary>
internal static class BackgroundWork
{
    private static readonly AsyncLocal<string?> Mark = new();

    /// <summary>Gets whether the current flow is marked, and is part of no trace.</summary>
    public static bool IsCurrent => Mark.Value is not null && Activity.Current is null;

    /// <summary>Marks the rest of the calling method, which must be <c>async</c> so that its own caller is unaffected.</summary>
    public static void Enter() => Mark.Value = nameof(BackgroundWork);

    /// <summary>Removes the mark for the rest of the calling <c>async</c> method, which runs the application's code.</summary>
    public static void Leave() => Mark.Value = null;

    /// <summary>Runs the application's code without the mark, such as the listeners that a change token calls.</summary>
    public static void RunUnmarked(Action callback)
    {
        var mark = Mark.Value;
        Leave();
        try
        {
            callback();
        }
        finally
        {
            Mark.Value = mark;
        }
    }

    /// <summary>Runs marked work on this thread in an <see cref="EmptyContext"/>.</summary>
    public static T Run<T>(Func<T> work) => EmptyContext.Run(() =>
    {
        Enter();
        return work();
    });

    /// <summary>Starts marked work on the thread pool in an <see cref="EmptyContext"/>.</summary>
    public static Task StartAsync(Func<Task> work) => Run(() => Task.Run(work));
}
