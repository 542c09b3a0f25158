using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Streaming;

/// <summary>Finds the application's call filters that followers would disturb. Each batch then has its own call.</summary>
internal static class CallFilters
{
    /// <summary>Determines whether an outgoing filter would get the number of followers, whose type it cannot read.</summary>
    public static bool WouldSeeCount(IServiceProvider services) =>
        services.GetServices<IOutgoingGrainCallFilter>()
            .SkipWhile(static filter => filter is not FollowerCountFilter).Any(IsForeign);

    /// <summary>
    /// Determines whether an incoming filter would run only for the first batch of a call. That includes the later filters, which
    /// Orleans skips when a call is invoked again.
    /// </summary>
    public static bool WouldMissFollowers(IServiceProvider services) =>
        services.GetServices<IIncomingGrainCallFilter>().Any(IsForeign);

    private static bool IsForeign(object filter) =>
        !filter.GetType().Assembly.GetName().Name!.StartsWith("Orleans.Doozer.", StringComparison.Ordinal);
}
