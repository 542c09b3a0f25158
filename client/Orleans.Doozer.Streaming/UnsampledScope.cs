using System.Diagnostics;

namespace Orleans.Doozer.Streaming;

/// <summary>Keeps the provider's background requests from starting traces.</summary>
internal static class UnsampledScope
{
    /// <summary>
    /// Starts an activity that is not recorded, so that a parent-based sampler drops its children. The scope must not run the
    /// application's code, whose spans would be dropped too.
    /// </summary>
    public static Activity Start()
    {
        var activity = new Activity("Orleans.Doozer.Streaming");
        return activity.SetParentId(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom()).Start();
    }
}
