namespace Orleans.Doozer;

/// <summary>
/// Starts background work without the caller's <see cref="ExecutionContext"/>. Work that outlives a request must not carry its
/// <c>RequestContext</c>, trace or logging scope.
/// </summary>
internal static class Detached
{
    private static readonly ExecutionContext Empty = CaptureEmpty();

    /// <summary>Calls a function on this thread. Unlike suppressing the flow, this also covers its synchronous part.</summary>
    public static T Run<T>(Func<T> start)
    {
        T result = default!;
        ExecutionContext.Run(Empty, _ => result = start(), null);
        return result;
    }

    // .NET exposes the empty context only to a thread that has no other.
    private static ExecutionContext CaptureEmpty()
    {
        ExecutionContext? empty = null;
        var thread = new Thread(() => empty = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return empty!;
    }
}
