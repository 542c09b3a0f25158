namespace Orleans.Doozer.Streaming;

/// <summary>The state with which some events are committed.</summary>
/// <param name="Doozer">The state's store.</param>
/// <param name="Path">The state's file.</param>
/// <param name="Grain">The state's grain.</param>
/// <param name="Timeouts">Finds the state's named timeouts.</param>
/// <param name="RequireSameStoreAsync">Throws unless a provider uses the state's store.</param>
internal sealed record CommitTarget(
    IDoozer Doozer, string Path, GrainId Grain, StateTimeouts Timeouts, Func<StreamStore, ValueTask> RequireSameStoreAsync)
{
    public KnownTimeouts Known { get; init; } = new();
}
