namespace Orleans.Doozer;

/// <summary>
/// Starts work that serves several callers, or outlives its caller, without that caller's <see cref="RequestContext"/>, trace or
/// logging scope. Unlike <see cref="ExecutionContext.SuppressFlow"/>, this also covers the code before the first await.
/// </summary>
internal static class EmptyContext
{
    private static ExecutionContext? _empty;

    /// <summary>Runs an action on this thread in an empty execution context.</summary>
    public static void Run(Action action) =>
        ExecutionContext.Run(_empty ??= CaptureEmpty(), static action => ((Action)action!)(), action);

    /// <summary>Runs a function on this thread in an empty execution context.</summary>
    public static T Run<T>(Func<T> function)
    {
        T result = default!;
        Run(() => { result = function(); });
        return result;
    }

    /// <summary>Starts work on the thread pool in an empty execution context.</summary>
    public static Task StartAsync(Func<Task> work) => Run(() => Task.Run(work));

    // .NET exposes its empty context only to a thread that has none.
    private static ExecutionContext CaptureEmpty()
    {
        ExecutionContext? empty = null;
        var thread = new Thread(() => empty = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return empty!;
    }
}
