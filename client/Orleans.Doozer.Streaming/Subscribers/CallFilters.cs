using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Streaming;

/// <summary>Finds the application's call filters. They expect a call for each batch, and would see only the first.</summary>
internal static class CallFilters
{
    /// <summary>Determines whether a process has a filter of a kind that is not Doozer's own.</summary>
    public static bool HasForeign<TFilter>(IServiceProvider services)
        where TFilter : notnull => services.GetServices<TFilter>().Any(static filter => !IsOwn(filter.GetType()));

    private static bool IsOwn(Type type) => type.Assembly.GetName().Name!.StartsWith("Orleans.Doozer.", StringComparison.Ordinal);
}
