using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>Writes a change of the voters. Each write is conditional on the revision that was read.</summary>
internal sealed class MemberWriter(Session session)
{
    /// <summary>Promotes the node to voter.</summary>
    /// <returns>The revision at which it received its slot.</returns>
    internal async Task<long> AddAsync(MemberChange change, CancellationToken cancellationToken)
    {
        await ClearStandbyAsync(change.Node, cancellationToken);

        // Without the standby file, the cluster may promote the node automatically. It must not get a second slot.
        IReadOnlyList<VoteSlot> now = await ReadSlotsAsync(cancellationToken);
        if (HeldBy(change, now) is { } taken)
        {
            return taken.Revision;
        }

        RequireSame(change, now);
        VoteSlot target = change.Slots[0];
        try
        {
            return (await session.WriteAsync(Set(target.Path, change.Node.Id, target.Revision), cancellationToken)).Rev;
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.RevisionMismatch)
        {
            // The cluster may have just promoted the node.
            return HeldBy(change, await ReadSlotsAsync(cancellationToken))?.Revision ?? throw ConcurrentChange();
        }
    }

    internal async Task ClearStandbyAsync(NodeState node, CancellationToken cancellationToken)
    {
        if (node.Entry is { StandbyRevision: > 0 } entry)
        {
            await WriteAsync(Delete(NodeEntry.StandbyPath(entry.Id), entry.StandbyRevision), cancellationToken);
        }
    }

    /// <summary>Demotes the node, and marks it as standby so that the cluster does not promote it again.</summary>
    /// <returns>The revision at which it lost its last slot.</returns>
    internal async Task<long> RemoveAsync(MemberChange change, CancellationToken cancellationToken)
    {
        if (change.Node.Entry?.IsStandby != true)
        {
            long seen = change.Node.Entry?.StandbyRevision ?? DoozerRevision.Missing;
            await WriteAsync(Set(NodeEntry.StandbyPath(change.Node.Id), "true", seen), cancellationToken);
        }

        RequireSame(change, await ReadSlotsAsync(cancellationToken));
        long revision = 0;
        foreach (VoteSlot slot in change.Slots)
        {
            revision = await WriteAsync(Set(slot.Path, "", slot.Revision), cancellationToken);
        }

        return revision;
    }

    /// <summary>Reads the slots with a linearizable read.</summary>
    private Task<IReadOnlyList<VoteSlot>> ReadSlotsAsync(CancellationToken cancellationToken) =>
        new ControlReader(session.Client).ReadSlotsAsync(read: default, cancellationToken);

    private static VoteSlot? HeldBy(MemberChange change, IReadOnlyList<VoteSlot> slots) =>
        slots.FirstOrDefault(slot => slot.Holder == change.Node.Id);

    // The validation depends on all slots: two changes to different slots may each be safe, but unsafe together.
    private static void RequireSame(MemberChange change, IReadOnlyList<VoteSlot> now)
    {
        if (!change.Seen.SequenceEqual(now))
        {
            throw ConcurrentChange();
        }
    }

    private static ExitException ConcurrentChange() => new(
        "the voters were changed concurrently; check 'doozer members' and try again", ExitCode.RevisionMismatch);

    private async Task<long> WriteAsync(Request request, CancellationToken cancellationToken)
    {
        try
        {
            return (await session.WriteAsync(request, cancellationToken)).Rev;
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.RevisionMismatch)
        {
            throw ConcurrentChange();
        }
    }

    private static Request Set(string path, string text, long revision) =>
        new() { Verb = DoozerVerb.Set, Path = path, Value = ByteString.CopyFromUtf8(text), Rev = revision };

    private static Request Delete(string path, long revision) =>
        new() { Verb = DoozerVerb.Delete, Path = path, Rev = revision };
}
