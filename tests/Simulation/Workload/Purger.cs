using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Purges a few times during the faults. No later purge hides it if a node forgets the last one.</summary>
internal sealed class Purger(World world, DeterministicRandom random)
{
    public void Start()
    {
        for (var left = random.Between(1, 3); left > 0; left--)
        {
            var command = new Command(
                new RequestId(random.Guid(), 1, 0), WriteKind.Set, ControlPaths.PurgedVersions, "/secret"u8.ToArray(),
                Revision.Clobber);
            world.Queue.After(
                random.Between(0, world.Options.DurationUs - 1), () => _ = new Call(world, random, command, 8_000_000, _ => { }));
        }
    }
}
