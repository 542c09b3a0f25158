using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <content>The runs in which nodes stop gracefully.</content>
internal sealed partial record SimOptions
{
    /// <summary>Gets whether the run uses <see cref="GracefulStops"/>, and only the leader changes the voters.</summary>
    public bool HasGracefulStops { get; init; }

    /// <summary>Gets how many of the initial voters have no disk. The others must form a quorum.</summary>
    public int MemoryVoters { get; init; }

    /// <summary>Gets the number of followers without a disk, in addition to <see cref="Spares"/>.</summary>
    public int MemorySpares { get; init; }

    /// <summary>Gets the number of standbys, in addition to <see cref="Spares"/>.</summary>
    public int Standbys { get; init; }

    public static SimOptions DrawGracefulStops(DeterministicRandom random)
    {
        var options = Draw(random);
        while (!options.HasGracefulStops)
        {
            options = Draw(random);
        }

        return options;
    }

    private static SimOptions WithGracefulStops(SimOptions options, DeterministicRandom random)
    {
        var silenceMs = random.Chance(250) ? 0 : options.VoterSilenceMs;
        return options with
        {
            HasGracefulStops = true,
            MemoryVoters = (int)random.Of(0, 0, (options.InitialVoters - 1) / 2),
            MemorySpares = (int)random.Between(0, 2),
            Standbys = (int)random.Of(0, 0, 1),
            AutomaticVoters = (int)random.Of(1, 3, 3, 5),
            VoterSilenceMs = silenceMs,
            ForgetMs = 10 * silenceMs,

            // A handover needs followers that had time to register.
            DurationUs = options.DurationUs + 4_000_000,
            FaultGapUs = Math.Max(options.FaultGapUs, 600_000),

            // Without a timeout and without rebalancing, a durable vote has no reason to move.
            Stores = silenceMs == 0 ? 1 : options.Stores,
            Reconfigurations = silenceMs > 0 && options.Reconfigurations,

            // The guarantee assumes that all disks return, that no operator assigns votes, and that nodes publish their storage.
            Wipes = false,
            FlippedBits = false,
            VoterChanges = false,
            Mistakes = false,
            Upgrades = false,
        };
    }
}
