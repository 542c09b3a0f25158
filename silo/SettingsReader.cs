namespace Doozer.Silo;

/// <summary>Reads the settings, waiting for transient errors to clear.</summary>
internal static class SettingsReader
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan NoticePause = TimeSpan.FromSeconds(30);

    /// <summary>Reads the settings. Retries after a transient error, and logs it periodically.</summary>
    /// <exception cref="SettingsException">The error is permanent.</exception>
    public static async Task<SiloSettings> ReadAsync(
        Func<SiloSettings> read, Action<string> say, TimeProvider time, CancellationToken cancellationToken)
    {
        long? said = null;
        while (true)
        {
            try
            {
                return read();
            }
            catch (SettingsException exception) when (exception.MayPass)
            {
                if (said is not { } at || time.GetElapsedTime(at) >= NoticePause)
                {
                    said = time.GetTimestamp();
                    say($"doozerd: waiting: {exception.Message}");
                }

                await Task.Delay(Pause, time, cancellationToken);
            }
        }
    }
}
