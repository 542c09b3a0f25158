namespace Doozer.Silo;

/// <summary>Reads the settings, waiting for transient errors to clear.</summary>
internal static class TransientSettings
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(30);

    /// <summary>Reads the settings. Retries after a transient error, and logs it periodically.</summary>
    /// <exception cref="SettingsException">The error is permanent.</exception>
    public static async Task<SiloSettings> ReadAsync(
        Func<SiloSettings> read, Action<string> log, TimeProvider time, CancellationToken cancellationToken)
    {
        long? loggedAt = null;
        while (true)
        {
            try
            {
                return read();
            }
            catch (SettingsException exception) when (exception.IsTransient)
            {
                if (loggedAt is not { } at || time.GetElapsedTime(at) >= LogInterval)
                {
                    loggedAt = time.GetTimestamp();
                    log($"doozerd: waiting: {exception.Message}");
                }

                await Task.Delay(RetryDelay, time, cancellationToken);
            }
        }
    }
}
