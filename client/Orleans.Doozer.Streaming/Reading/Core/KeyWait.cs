namespace Orleans.Doozer.Streaming;

/// <summary>
/// Decides how long a queue waits for an encryption key. The stream of an encrypted file is unknown, so passing the file could
/// reorder any stream. The key may be lost, however, so the wait ends after the time of all attempts.
/// </summary>
internal sealed class KeyWait(RetryPolicy policy)
{
    // A waiting reader meets the file every second. After a longer gap, a key is missing for another reason.
    private static readonly TimeSpan MaxGap = TimeSpan.FromMinutes(1);

    private TimeSpan _since;
    private TimeSpan? _lastAt;

    /// <summary>Records that a file's key is missing, and returns whether the reader still waits for it.</summary>
    public bool Continues(TimeSpan now)
    {
        if (_lastAt is not { } last || now - last > MaxGap)
        {
            _since = now;
        }

        _lastAt = now;
        return !policy.IsOverdue(now - _since);
    }
}
