using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// The host's snapshot handling: saves base snapshots, fetches snapshots from peers in chunks, and lets a node without state
/// query its peers.
/// </summary>
internal sealed class SnapshotHost(World world, SimNode node, DeterministicRandom random)
{
    public const int ChunkBytes = 256;
    private const long ChunkTimeoutUs = 10_000_000;

    private int EncodedChunkBytes => world.Options.HasLimitedResources ? 16 * ChunkBytes : ChunkBytes;

    public void Save(CapturedState state, IReadOnlyList<ConfigurationChange> configurations)
    {
        if (world.InjectedBug == InjectedBug.SnapshotOfNewestState && node.HasState)
        {
            (state, configurations) = node.Replica!.Capture(node.Replica.Applied);
        }
        else if (world.InjectedBug == InjectedBug.SnapshotMissesLastBatch && state.Slot > node.Replica!.Machine?.BaseSlot)
        {
            state = WithoutLastBatch(state.Slot);
        }
        else if (world.InjectedBug == InjectedBug.SnapshotOmitsVersions)
        {
            var files = state.View.With(default(VersionState));
            state = new(files, state.TimeMs, state.Authors, state.ChainHash, state.Requests, state.RequestLimit);
        }

        // The bytes are encoded on demand, as the runtime does outside the store.
        var slot = state.Slot;
        if (world.InjectedBug == InjectedBug.RepairReportedBeforeSync && node.Replica!.IsRebuilding)
        {
            node.Step((replica, nowMs, effects) => replica.SnapshotSaved(slot, nowMs, effects));
        }

        var encoded = SnapshotCodec.Encode(state, configurations, EncodedChunkBytes);
        var endRetention = node.RetainOldValues();
        node.RunLater(random.Between(100, 20_000 + world.Options.SyncMaxUs), () =>
        {
            endRetention();
            if (slot < node.Disk.SnapshotSlot || node.Disk.Full || (world.Options.SnapshotFailures && !world.Network.Calm && random.Chance(300)))
            {
                world.Trace.Add("save-fail", node.Index, detail: slot.Value);
                node.Replica!.SnapshotFailed();
                return;
            }

            var tooFar = world.InjectedBug == InjectedBug.TruncatedOneTooFar ? 1 : 0;
            world.Trace.Add("saved", node.Index, detail: slot.Value);
            if (world.DiesAt(node, "snapshot to be saved"))
            {
                return;
            }

            if (!node.TryReadOld(() => node.Disk.SaveSnapshot(slot, [.. encoded])))
            {
                node.Replica!.SnapshotFailed();
                return;
            }

            if (world.DiesAt(node, "snapshot saved"))
            {
                return;
            }

            node.Step((replica, nowMs, effects) =>
                replica.SnapshotSaved(Slot.Max(slot, replica.Applied < slot + tooFar ? slot : slot + tooFar), nowMs, effects));
        });
    }

    public void Fetch(NodeId from)
    {
        var source = world.Find(from)!;
        world.Trace.Add("fetch", node.Index, source.Index);
        if (world.DiesAt(node, "snapshot asked for"))
        {
            return;
        }

        node.RunLater(world.Network.Delay(node.Index, source.Index), () =>
        {
            if (!source.IsUp || source.Frozen || source.Disk.Snapshot is not { } chunks || Cut(source))
            {
                Fail();
                return;
            }

            if (source.Disk.IsSnapshotBad)
            {
                source.ReportDamage(new(source.Disk.SnapshotSlot, IsSnapshot: true));
                Fail();
                return;
            }

            NextChunk(source, source.Life, source.Disk.SnapshotSlot, chunks, []);
        });
    }

    /// <summary>
    /// Mirrors the runtime's NodeAgent: a node without state, or a non-voter that knows no leader, asks its peers in turn. All
    /// the voters that it knows may be gone (seed 234972).
    /// </summary>
    public void Join() => node.RunLater(200_000 + random.Between(0, 100_000), () =>
    {
        if (node.Replica is { } replica && (!node.HasState || (replica.Leader.IsNone && !replica.IsVoter)))
        {
            var peer = random.Pick(world.Nodes);
            if (peer != node && !peer.Gone)
            {
                node.Step((asking, nowMs, effects) => asking.FetchFrom(peer.Id, nowMs, effects));
            }
        }

        Join();
    });

    private bool Cut(SimNode source) => world.Network.IsCut(node.Index, source.Index) || world.Network.IsCut(source.Index, node.Index);

    private void NextChunk(SimNode source, int life, Slot slot, IReadOnlyList<byte[]> chunks, List<byte[]> got)
    {
        if (source.Life == life && !source.Frozen && world.InjectedBug != InjectedBug.LogNotRetainedForCopy)
        {
            source.RetainLog(node, slot);
        }

        Transfer(source, chunks[got.Count].Length, () =>
        {
            if (source.Life != life || source.Frozen || Cut(source) || (!world.Network.Calm && random.Chance(10)))
            {
                Fail();
                return;
            }

            got.Add(chunks[got.Count]);
            world.DiesAt(source, "chunk sent");
            if (world.DiesAt(node, "chunk received"))
            {
                return;
            }

            if (got.Count < chunks.Count)
            {
                NextChunk(source, life, slot, chunks, got);
                return;
            }

            var isRebuilding = node.Replica!.IsRebuilding;
            if (world.Options.UnloadsBeforeInstall || isRebuilding)
            {
                node.Step((replica, now, effects) => replica.Unload(slot, now, effects));
            }

            if (world.Options.FlippedBits && !world.Network.Calm && random.Chance(50))
            {
                Damage.RequireRefused(Damage.FlipBit(got, random));
                Fail();
                return;
            }

            var snapshot = SnapshotCodec.Decode(got);
            node.RunLater(random.Between(100, 5_000 + world.Options.SyncMaxUs), () =>
            {
                world.Trace.Add("install", node.Index, source.Index, snapshot.Slot.Value);
                if (world.DiesAt(node, "install to be saved"))
                {
                    return;
                }

                if (!isRebuilding || world.InjectedBug == InjectedBug.RepairSavesOlderSnapshot)
                {
                    node.Disk.SaveSnapshot(snapshot.Slot, got);
                }

                if (world.DiesAt(node, "install saved"))
                {
                    return;
                }

                node.Step((replica, now, effects) => replica.Install(snapshot, now, effects));
                world.DiesAt(node, "installed");
                world.Installed(node);
            });
        });
    }

    /// <summary>Runs an action when a chunk has arrived, or fails the copy if its call times out.</summary>
    private void Transfer(SimNode source, int bytes, Action arrived)
    {
        if (!world.Options.HasLimitedResources)
        {
            node.RunLater(world.Network.Delay(source.Index, node.Index), arrived);
            return;
        }

        var (life, isOver) = (node.Life, false);
        world.Network.Links.Send(source.Index, node.Index, bytes, () => Complete(arrived));
        world.Queue.After(ChunkTimeoutUs, () => Complete(Fail));

        void Complete(Action outcome)
        {
            if (!isOver && life == node.Life)
            {
                isOver = true;
                node.RunLater(0, outcome);
            }
        }
    }

    private void Fail()
    {
        world.Trace.Add("fetch-fail", node.Index);
        node.Run(() => node.Step(static (replica, nowMs, _) => replica.InstallFailed(nowMs)));
    }

    private CapturedState WithoutLastBatch(Slot slot)
    {
        var machine = StateMachine.Restore(SnapshotCodec.Decode(node.Disk.Snapshot!), node.Replica!.Machine!.Options);
        for (var next = machine.Applied.Next; next <= slot; next = next.Next)
        {
            machine.Apply(next, next < slot ? node.Disk.Find(next)!.Batch : BatchCodec.Empty);
        }

        return machine.CaptureAt(slot);
    }
}
