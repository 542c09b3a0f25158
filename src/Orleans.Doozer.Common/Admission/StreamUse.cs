namespace Orleans.Doozer;

/// <summary>The part of a store's or a token's use for the files of streams.</summary>
/// <param name="Bytes">The use of all those files.</param>
/// <param name="DelayedBytes">The part of it for the <see cref="DelayedBatches"/>.</param>
internal readonly record struct StreamUse(long Bytes, long DelayedBytes)
{
    /// <summary>Gets whether the delayed batches reach their ceiling before the backlog as a whole does.</summary>
    public bool IsMostlyDelayed => Ceiling.DelayedWeight * DelayedBytes > Ceiling.StreamGrowth * Bytes;
}
