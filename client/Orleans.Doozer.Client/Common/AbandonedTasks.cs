namespace Orleans.Doozer;

/// <summary>Handles calls that are no longer awaited. The CLI uses this code, so it cannot call Orleans' equivalent.</summary>
internal static class AbandonedTasks
{
    /// <summary>Observes the exception of a call, so that it is not reported as unobserved.</summary>
    public static void Abandon(this Task call) => _ = call.ContinueWith(
        static late => late.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
}
