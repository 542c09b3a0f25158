namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The probabilities of one run. A seed turns each kind of fault off or on, so that rare mixtures occur too.</summary>
internal sealed class StreamFaults(Random random)
{
    /// <summary>Gets or sets whether faults occur. The end of a run has none.</summary>
    public bool AreOn { get; set; } = true;

    /// <summary>Gets whether batches are large enough for the bounds of memory. No handshake is late in such a run.</summary>
    public bool HasLargeBatches { get; } = random.Next(8) == 0;

    public double FailedDeliveries { get; } = Draw(random, 0.4);

    public double Hangs { get; } = Draw(random, 0.98);

    public double LostCalls { get; } = Draw(random, 0.2);

    public double Stops { get; } = Draw(random, 0.01);

    public double Crashes { get; } = Draw(random, 0.005);

    public double SecondOwners { get; } = Draw(random, 0.01);

    public double Restores { get; } = Draw(random, 0.005);

    public double Replays { get; } = Draw(random, 0.01);

    /// <summary>Gets whether the run has a documented cause of repeated events.</summary>
    public bool CanRepeat => Stops + Crashes + SecondOwners + Restores + Replays > 0;

    public bool Happens(double probability) => AreOn && random.NextDouble() < probability;

    private static double Draw(Random random, double probability) => random.Next(5) < 2 ? probability : 0;
}
