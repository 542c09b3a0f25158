using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>The progress of a replica that is far behind.</summary>
/// <param name="RemainingMs">The estimated time until it has caught up, or null if that is unknown.</param>
/// <param name="CannotFinish">Whether the log grows at least as fast as the replica fetches it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CatchUpProgress(long? RemainingMs, bool CannotFinish);

/// <summary>Derives a <see cref="CatchUpProgress"/> from the change of the lag over an interval.</summary>
internal sealed class CatchUpMeter(ReplicaOptions options)
{
    private const long IntervalMs = 10_000;
    private static readonly CatchUpProgress Unknown = new(null, CannotFinish: false);
    private static readonly CatchUpProgress Losing = new(null, CannotFinish: true);
    private (long Lag, long AtMs) _start;

    /// <summary>Gets the progress, or null if the replica trails by no more than a healthy follower may.</summary>
    public CatchUpProgress? Progress { get; private set; }

    public void Tick(long lag, CatchUp catchUp, long nowMs)
    {
        if (lag <= options.Alpha)
        {
            Progress = null;
            return;
        }

        // The lag always grows during a copy, so it shows nothing about the outcome.
        if (Progress is null || catchUp.IsCopying)
        {
            _start = (lag, nowMs);
            Progress = catchUp.WasOvertaken ? Losing : Unknown;
            return;
        }

        var elapsedMs = nowMs - _start.AtMs;
        if (elapsedMs >= IntervalMs)
        {
            var gained = _start.Lag - lag;
            Progress = gained > 0 ? new((long)((double)lag / gained * elapsedMs), CannotFinish: false) : Losing;
            _start = (lag, nowMs);
        }
    }
}
