using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Chooses the time that a leader puts into its batches. Its own clock alone could jump ahead, and would then expire all files and
/// release all scheduled events.
/// </summary>
/// <remarks>
/// The invariant: the time is never more than <see cref="ToleranceMs"/> ahead of both the clocks of a majority and the store's
/// earlier time, plus the time that has passed since. It moves back by more than that only to clocks of a majority that agree.
/// The voters report their clocks in their promises and heartbeat replies.
/// </remarks>
internal sealed class MajorityClock(NodeId self)
{
    /// <summary>Clocks that differ by at most this much agree.</summary>
    public const long ToleranceMs = 2_000;

    private const long MaxReportAgeMs = 60_000;

    private readonly Dictionary<NodeId, (long WallMs, long AtMs)> _reports = [];
    private readonly List<long> _clocks = [];
    private long _storeMs;
    private long _storeOffsetMs;
    private long _doubtedMs;

    /// <summary>Records a node's clock, which is 0 if that node is too old to report it.</summary>
    public void OnReport(NodeId node, long wallMs, long nowMs) => _reports[node] = (Math.Clamp(wallMs, 0, StoreTime.MaxMs), nowMs);

    /// <summary>Records the time of the last applied batch.</summary>
    public void OnStoreTime(long storeMs, long nowMs)
    {
        // A batch is applied some time after its stamp, so the largest offset is the most accurate.
        var isFirst = _storeMs == 0 || storeMs < _storeMs;
        _storeOffsetMs = isFirst ? storeMs - nowMs : Math.Max(_storeOffsetMs, storeMs - nowMs);
        _storeMs = storeMs;
    }

    /// <summary>Returns the time for a batch.</summary>
    /// <param name="wallMs">This node's clock.</param>
    /// <param name="voters">The voters.</param>
    /// <param name="nowMs">The monotonic time.</param>
    public long Read(long wallMs, VotingConfiguration voters, long nowMs)
    {
        var majority = (voters.Voters.Count / 2) + 1;
        Collect(wallMs, voters, nowMs);
        var confirmedMs = _storeMs == 0 ? wallMs : _storeOffsetMs + nowMs;
        for (var first = 0; first + majority <= _clocks.Count; first++)
        {
            if (_clocks[first + majority - 1] - _clocks[first] <= ToleranceMs)
            {
                return Math.Abs(wallMs - _clocks[first]) <= ToleranceMs ? wallMs : _clocks[first];
            }
        }

        // Nothing shows which clock is right, so the time only continues, or advances to one that a majority has reached.
        if (_clocks.Count >= majority)
        {
            confirmedMs = Math.Max(confirmedMs, _clocks[^majority]);
        }

        return Math.Abs(wallMs - confirmedMs) <= ToleranceMs ? wallMs : confirmedMs;
    }

    /// <summary>Returns true once when this node's clock begins to differ from the time, which may be from old reports.</summary>
    /// <param name="differenceMs">That difference.</param>
    public bool TakeDoubt(long differenceMs)
    {
        var isNew = differenceMs != 0 && Math.Abs(differenceMs - _doubtedMs) > ToleranceMs;
        if (isNew || differenceMs == 0)
        {
            _doubtedMs = differenceMs;
        }

        return isNew;
    }

    private void Collect(long wallMs, VotingConfiguration voters, long nowMs)
    {
        _clocks.Clear();
        foreach (var voter in voters.Voters)
        {
            if (voter == self)
            {
                _clocks.Add(wallMs);
            }
            else if (_reports.TryGetValue(voter, out var report) && nowMs - report.AtMs <= MaxReportAgeMs)
            {
                _clocks.Add(report.WallMs == 0 ? wallMs : report.WallMs + nowMs - report.AtMs);
            }
        }

        _clocks.Sort();
    }
}
