namespace Doozer.Cli.Calls;

/// <summary>Prints one line when an outage lasts, so that the user of a long-running command knows why nothing happens.</summary>
internal sealed class OutageNotice(CliConsole console)
{
    private static readonly TimeSpan Threshold = TimeSpan.FromSeconds(2);

    // A failed attempt is followed by a pause, so the first pause marks the start of an outage.
    private readonly Lock gate = new();
    private long? startedAt;
    private bool isPrinted;

    /// <summary>Gets or sets the function that prints the line.</summary>
    internal Action Print { get; set; } = static () => { };

    /// <summary>Marks the end of the outage.</summary>
    internal void Reset()
    {
        lock (gate)
        {
            (startedAt, isPrinted) = (null, false);
        }
    }

    /// <summary>Pauses between two attempts, and prints the line if it falls due meanwhile.</summary>
    internal async Task PauseAsync(TimeSpan pause, CancellationToken cancellationToken)
    {
        TimeSpan untilDue;
        lock (gate)
        {
            startedAt ??= console.Time.GetTimestamp();
            untilDue = isPrinted ? TimeSpan.MaxValue : Threshold - console.Time.GetElapsedTime(startedAt.Value);
        }

        if (untilDue <= pause)
        {
            untilDue = untilDue > TimeSpan.Zero ? untilDue : TimeSpan.Zero;
            await console.DelayAsync(untilDue, cancellationToken);
            if (!Interlocked.Exchange(ref isPrinted, true))
            {
                Print();
            }

            pause -= untilDue;
        }

        await console.DelayAsync(pause, cancellationToken);
    }
}
