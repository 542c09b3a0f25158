namespace Orleans.Doozer.Client.Tests;

/// <summary>Lets the code under test react on the test's thread, so that a test needs no wait to see the reaction.</summary>
internal static class Inline
{
    /// <summary>Runs an action without xunit's context, which would send the continuations to the thread pool.</summary>
    public static void Run(Action action)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            action();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>Returns a task that must have completed already.</summary>
    public static T Now<T>(this T task)
        where T : Task
    {
        Assert.True(task.IsCompleted, "the call is still waiting");
        return task;
    }
}
