namespace Orleans.Doozer;

/// <summary>Erases what a grain has left in Doozer.</summary>
public static class GrainPurgeExtensions
{
    /// <summary>
    /// Erases the calling grain from all of the silo's Doozer providers: its key, states, reminders, timeouts, subscriptions and
    /// events. The grain deactivates when its call completes, and cannot write a state until then.
    /// </summary>
    /// <remarks>
    /// The call succeeds only if none of those remains, and is idempotent, so repeat it after a failure. It calls
    /// <see cref="PurgeExtensions.PurgeAsync"/>, whose times and permission apply. That also covers the delivered events of other
    /// grains. A handler may call it, and its own event is then erased too.
    /// </remarks>
    /// <param name="grain">The calling grain.</param>
    /// <param name="options">Specifies which events may be discarded. By default, none may.</param>
    /// <param name="cancellationToken">Cancels the wait. A part may already be erased.</param>
    /// <exception cref="InvalidOperationException">
    /// An event or a subscription names the grain, and the options do not permit its removal; or the silo has no Doozer provider.
    /// </exception>
    public static Task EraseGrainAsync(
        this IGrainBase grain, GrainErasureOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return grain.EraseInactiveGrainAsync(grain.GrainContext.GrainId, options, cancellationToken);
    }

    /// <summary>
    /// Erases another grain as <see cref="EraseGrainAsync"/> does, without activating it. Use it for a grain that cannot
    /// activate, because its state cannot be read.
    /// </summary>
    /// <param name="caller">The calling grain, whose silo must have the providers of the other grain.</param>
    /// <param name="grain">The grain to erase.</param>
    /// <param name="options">Specifies which events may be discarded. By default, none may.</param>
    /// <param name="cancellationToken">Cancels the wait. A part may already be erased.</param>
    /// <exception cref="InvalidOperationException">
    /// The other grain is active, or <see cref="EraseGrainAsync"/> would be refused.
    /// </exception>
    public static Task EraseInactiveGrainAsync(
        this IGrainBase caller, GrainId grain, GrainErasureOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(caller);
        return new GrainErasure(caller.GrainContext, grain, options ?? new()).RunAsync(cancellationToken);
    }

    /// <summary>
    /// Erases a grain's earlier states and reminders, and its key, from all of the silo's Doozer storages and its Doozer
    /// reminder table. Clear the grain's states and unregister its reminders first.
    /// </summary>
    /// <remarks>
    /// It deletes the markers of the cleared states, and calls <see cref="PurgeExtensions.PurgeAsync"/>, whose times and
    /// permission apply. Without its marker, a state no longer rejects a duplicate activation that has never seen it. The call
    /// is idempotent, so repeat it after a failure. Events are not affected; <see cref="EraseGrainAsync"/> covers them too.
    /// </remarks>
    /// <param name="grain">The calling grain.</param>
    /// <param name="cancellationToken">Cancels the wait. A part may already be erased.</param>
    /// <exception cref="InvalidOperationException">
    /// The grain still has a state or a reminder, or the silo keeps neither in Doozer.
    /// </exception>
    public static async Task PurgeGrainAsync(this IGrainBase grain, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        var directories = new GrainDirectories(grain.GrainContext.ActivationServices, grain.GrainContext.GrainId);
        if (directories.IsEmpty)
        {
            throw new InvalidOperationException(
                "The grain was not purged: this silo has no Doozer grain storage or reminders. Erase it in its own provider.");
        }

        if (await directories.TryPurgeAsync(cancellationToken).ConfigureAwait(false) is { } kept)
        {
            throw new InvalidOperationException(
                $"The grain was not purged: {kept} still exists. Clear its states and unregister its reminders first.");
        }
    }
}
