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

    private int _surplus;

    public bool IsBusy => _surplus > 0;

    public void OnRead(int files) => _surplus = Math.Clamp(_surplus + files - (BusyFiles - 1), 0, MaxSurplus);
}
