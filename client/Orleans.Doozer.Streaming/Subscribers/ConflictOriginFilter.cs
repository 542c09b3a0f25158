using System.Runtime.CompilerServices;
using Orleans.Storage;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Records the state conflicts that a handler receives from the grains that it calls. They do not make its own state stale, and
/// Orleans marks them only in a nonpublic property.
/// </summary>
internal sealed class ConflictOriginFilter : IOutgoingGrainCallFilter
{
    private static readonly ConditionalWeakTable<InconsistentStateException, object?> Received = [];

    /// <summary>Determines whether a subscriber has raised a conflict itself.</summary>
    public static bool IsOwn(InconsistentStateException conflict) => !Received.TryGetValue(conflict, out _);

    public Task Invoke(IOutgoingGrainCallContext context) => Reception.Current is null ? context.Invoke() : CallAsync(context);

    private static async Task CallAsync(IOutgoingGrainCallContext context)
    {
        try
        {
            await context.Invoke().ConfigureAwait(true);
        }
        catch (InconsistentStateException conflict)
        {
            Received.TryAdd(conflict, null);
            throw;
        }
    }
}
