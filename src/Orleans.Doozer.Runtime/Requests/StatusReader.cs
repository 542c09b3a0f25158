using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>Builds a node's status from the state that its store host publishes, without locks or messages.</summary>
internal sealed class StatusReader(ReplicaHost host, ReplicaServices services)
{
    private static readonly string Version = typeof(StatusReader).Assembly.GetName().Version?.ToString(3) ?? "0";

    private readonly long _started = services.Time.GetTimestamp();

    /// <summary>Reads only <see cref="NodeStatus.Usage"/>, which is cheap enough for each write.</summary>
    public StoreUsage ReadUsage()
    {
        var memory = services.Memory.Files;
        var disk = host.DiskShare;
        var machine = host.Machine;
        var view = machine?.Current;

        // A relay into this store is a publisher here. If another store's backlog counted, it would refuse its own relay.
        var streamMemory = new StreamUse(machine?.StreamMemoryBytes ?? 0, machine?.DelayedMemoryBytes ?? 0);
        return new(
            new(CapacityResource.Size, view?.SizeBytes ?? 0, services.Options.MaxStoreBytes)
            {
                LimitsTokens = HasTokens(view),
                Streams = new(machine?.StreamBytes ?? 0, machine?.DelayedBytes ?? 0),
            },
            new(CapacityResource.Memory, memory.RequiredBytes, memory.MaxDataBytes) { Streams = streamMemory },
            StoreCapacity.OfDisk(disk.RequiredBytes, LimitOf(disk), disk.NeedsDiskSpace, streamMemory),
            services.Journal.IsFull);
    }

    public NodeStatus Read()
    {
        // The replica's status is published after the state that it describes. Reading the state last ensures that the state is
        // never older than the status.
        var leader = host.Leader;
        var replica = host.Status;
        var repair = host.Repair;
        var damage = services.Journal.Suspension ?? repair.Problem;
        var machine = host.Machine;
        var view = machine?.Current;
        var memory = services.Memory.Files;
        var disk = host.DiskShare;
        var checksums = machine?.Checksums.Read();
        return new NodeStatus
        {
            Node = host.Self,
            Store = host.Store,
            Address = services.Options.Address,
            HostName = Environment.MachineName,
            Version = Version,
            Uptime = services.Time.GetElapsedTime(_started),
            ClusterName = services.Options.ClusterName,
            DisplayName = services.Options.DisplayName,
            ClusterId = services.ClusterId ?? "",
            Journal = services.Options.InMemory ? "memory" : "sqlite",
            DataWarning = services.Identity.DataWarning,
            HasJoined = machine is not null,
            Leader = leader.Node,
            BallotRound = leader.Ballot.Round,
            Voters = replica.Voters,
            IsVoter = replica.IsVoter,
            IsBehind = replica.IsBehind,
            Applied = replica.Applied,
            Accepted = replica.Accepted,
            Ballot = leader.Ballot,
            Promised = replica.Promised,
            Decided = replica.Decided,
            Revision = view?.Revision ?? default,
            OldestRevision = machine?.History.Oldest ?? default,
            Files = view?.FileCount ?? 0,
            Bytes = view?.SizeBytes ?? 0,
            IsDiskFull = services.Journal.IsFull,
            Broken = host.Failure?.Message,
            IsLeaving = host.IsLeaving,
            UnreachablePeers = services.Links.ListUnreachable(),
            DiskProblem = damage ?? services.Journal.Problem,
            IsDiskDamaged = damage is not null,
            IsDiskHung = services.Journal.CommitTime.TotalMilliseconds >= DiskHealth.HungMs,
            Notices = services.Journal.Notice is { } notice ? [$"{services.Options.Address}: {notice}"] : null,
            IsRepairing = repair.Damage is not null,
            Repairs = repair.Count,
            ChecksumSlots = checksums?.Slots,
            Checksums = checksums?.Sums,
            ChecksumMismatches = host.Checksum.Mismatches,
            HasAdoptedChecksum = host.Checksum.HasAdopted,
            VotersWanted = services.Options.VotersOf(host.Store),
            MaxBytes = services.Options.MaxStoreBytes,
            MemoryBytes = memory.RequiredBytes,
            MaxMemoryBytes = memory.MaxDataBytes,
            DiskBytes = disk.RequiredBytes,
            MaxDiskBytes = LimitOf(disk),
            NeedsDiskSpace = disk.NeedsDiskSpace,
            HasTokens = HasTokens(view),
            StreamBytes = machine?.StreamBytes ?? 0,
            StreamMemoryBytes = machine?.StreamMemoryBytes ?? 0,
            DelayedBytes = machine?.DelayedBytes ?? 0,
            DelayedMemoryBytes = machine?.DelayedMemoryBytes ?? 0,
            VersionBytes = view?.VersionBytes ?? 0,
            CatchUp = CatchUpNotice.DescribeFailure(services.Options.Address, host.Runner?.Snapshots) ?? CatchUpNotice.Describe(
                services.Options.Address, replica.Decided - replica.Applied, host.CatchUpProgress, host.SnapshotProgress),
        };
    }

    private static bool HasTokens(StoreView? view) => view?.Stat(AccessEntry.Directory).IsDirectory == true;

    private static long LimitOf(CapacityShare disk) => disk == CapacityShare.Unlimited ? 0 : disk.MaxDataBytes;
}
