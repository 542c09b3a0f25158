using Doozer.Cli.Calls;
using Orleans.Doozer;

namespace Doozer.Cli.Cluster;

/// <summary>Reads the membership files. A read at a revision that the node has needs no quorum.</summary>
internal sealed class ControlReader(IDoozer doozer)
{
    internal async Task<MemberFiles> ReadAsync(long revision, CancellationToken cancellationToken)
    {
        List<ControlFile> nodes = await ListAsync(MemberFiles.NodesGlob, Session.At(revision), cancellationToken);
        IReadOnlyList<VoteSlot> slots = await ReadSlotsAsync(Session.At(revision), cancellationToken);
        return new MemberFiles(revision, slots, MemberFiles.ReadNodes(nodes));
    }

    /// <summary>Reads only the voter slots.</summary>
    internal async Task<IReadOnlyList<VoteSlot>> ReadSlotsAsync(DoozerRead read, CancellationToken cancellationToken) =>
        MemberFiles.ReadSlots(await ListAsync(MemberFiles.SlotsGlob, read, cancellationToken));

    private ValueTask<List<ControlFile>> ListAsync(string glob, DoozerRead read, CancellationToken cancellationToken) =>
        doozer.WalkAsync(glob, read, cancellationToken)
            .Select(file => new ControlFile(file.Path, file.Text, file.Revision.Value))
            .ToListAsync(cancellationToken);
}
