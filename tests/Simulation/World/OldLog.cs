using Google.Protobuf;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.KeyStore.Protocol;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Fills the disks as if all nodes of an earlier version had been killed. Its leader had decided some slots, and had the votes of
/// only some nodes for the others. No batch has a time, and some commands have <see cref="StoreFormat.Legacy"/>.
/// </summary>
internal sealed class OldLog(World world, DeterministicRandom random)
{
    private readonly Ballot _ballot = new(1, world.Nodes[0].Id);

    public void Plant()
    {
        world.Nodes.ForEach(node => node.Disk.Plant(new PromiseWrite(_ballot)));
        var decided = random.Between(0, 3);
        var proposed = decided + random.Between(1, Math.Min(world.Options.Alpha, 4));
        for (var slot = new Slot(1); slot.Value <= proposed; slot = slot.Next)
        {
            var entry = new AcceptedEntry(slot, _ballot, BatchCodec.Encode([CreateCommand(slot)]));
            foreach (var node in world.Nodes.Where(_ => slot.Value <= decided || random.Chance(500)))
            {
                node.Disk.Plant(new AcceptWrite(entry));
                world.Checker.Planted(node, entry);
            }
        }

        world.Nodes.ForEach(node => node.Disk.Plant(new DecidedWrite(new(random.Between(0, decided)))));
    }

    private byte[] CreateCommand(Slot slot)
    {
        var path = $"/old/{slot}";
        if (random.Chance(500))
        {
            return CommandCodec.Encode(new(null, WriteKind.Set, path, "old"u8.ToArray(), Revision.Missing));
        }

        var legacy = new LegacyCommandMessage
        {
            Version = StoreFormat.Legacy,
            Kind = (int)WriteKind.Set,
            Path = path,
            Value = ByteString.CopyFromUtf8("legacy"),
        };
        return legacy.ToByteArray();
    }
}
