namespace Orleans.Doozer.Streaming;

/// <summary>
/// Decides whether a queue is busy. A short pause then costs less than a watch, and makes the next page larger. Writes arrive in
/// bursts, so one small page does not end that.
/// </summary>
internal sealed class ReadPace
{
    /// <summary>The number of files in a page that makes a queue busy. It stays so while its pages average that many.</summary>
    public const int BusyFiles = 3;

    /// <summary>The time between the reads of a busy queue.</summary>
    public static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(10);

    // This ends the polling after at most eight empty pages.
    private const int MaxSurplus = 16;

    // A publisher that awaits each delivery gains nothing from a poll, and loses one pause in this many files or more.
    private const int MaxWatchedSurplus = 64;

    private int _surplus;
    private double _watchedSurplus;
    private TimeSpan _watchedAt;

    public bool IsBusy => _surplus > 0;

    public void OnRead(int files) => _surplus = Math.Clamp(_surplus + files - (BusyFiles - 1), 0, MaxSurplus);

    /// <summary>Counts the files from a watch. They arrive singly, so their rate decides whether the queue is busy.</summary>
    public void OnWatched(int files, TimeSpan now)
    {
        var pauses = (now - _watchedAt) / BusyPause;
        _watchedAt = now;
        _watchedSurplus = Math.Max(0, _watchedSurplus - (pauses * BusyFiles)) + files;
        if (_watchedSurplus >= MaxWatchedSurplus)
        {
            // The polling continues only if its first page is large.
            _watchedSurplus = 0;
            _surplus = 1;
        }
    }
}
