using Orleans.Doozer.Operations.Console;

namespace Orleans.Doozer.Operations.Health;

/// <summary>Decides whether an access token is close to its quota, at the threshold of a store's warning.</summary>
/// <param name="Bytes">The use that counts against the quota.</param>
/// <param name="ProjectedBytes">The use with the room that the token's stream events reserve.</param>
/// <param name="Quota">The quota, or null without one.</param>
internal sealed record TokenQuota(long Bytes, long ProjectedBytes, long? Quota)
{
    /// <summary>Gets why the token needs attention, as a predicate of the token, or null.</summary>
    internal string? Problem
    {
        get
        {
            // A quota of zero is a way to forbid writes, and is no problem while the token has no files.
            if (Quota is not { } quota || ProjectedBytes == 0 || 100.0 * ProjectedBytes < Ceiling.WarningPercent * (double)quota)
            {
                return null;
            }

            string use = ByteSize.Format(Bytes);
            if (ProjectedBytes > Bytes)
            {
                use += $" ({ByteSize.Format(ProjectedBytes)} with the room that its stream events reserve)";
            }

            return $"uses {use} of its quota of {ByteSize.Format(quota)}; delete some of its files, or raise the quota with "
                + "'doozer access limit'";
        }
    }
}
