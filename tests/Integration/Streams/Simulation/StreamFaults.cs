namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The probabilities of one run. A seed turns each kind of fault off or on, so that rare mixtures occur too.</summary>
internal sealed class StreamFaults(Random random)
{
    /// <summary>Gets or sets whether faults occur. The end of a run has none.</summary>
    public bool AreOn { get; set; } = true;

    /// <summary>Gets whether batches are large enough for the bounds of memory.</summary>
    public bool HasLargeBatches { get; } = random.Next(8) == 0;

    public double FailedCalls { get; } = Draw(random, 0.4);

    /// <summary>Gets the probability that a call times out although its handler succeeds.</summary>
    public double LostAnswers { get; } = Draw(random, 0.1);

    public double BadEvents { get; } = Draw(random, 0.1);

    public double Departures { get; } = Draw(random, 0.005);

    /// <summary>Gets the probability that the class of an implicit subscriber disappears or returns.</summary>
    public double Deployments { get; } = Draw(random, 0.03);

    public double Hangs { get; } = Draw(random, 0.98);

    public double LostCalls { get; } = Draw(random, 0.2);

    public double Stops { get; } = Draw(random, 0.01);

    public double Crashes { get; } = Draw(random, 0.005);

    public double SecondOwners { get; } = Draw(random, 0.01);

    public double Restores { get; } = Draw(random, 0.005);

    public double Replays { get; } = Draw(random, 0.01);

    public double Discards { get; } = Draw(random, 0.01);

    /// <summary>Gets whether the run has a documented cause of repeated events.</summary>
    public bool CanRepeat => LostAnswers + Stops + Crashes + SecondOwners + Restores + Replays > 0;

    public bool Happens(double probability) => AreOn && random.NextDouble() < probability;

    private static double Draw(Random random, double probability) => random.Next(5) < 2 ? probability : 0;
}
