using Doozer.Cli.Calls;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;

namespace Doozer.Cli.Cluster;

/// <summary>Reads the membership files. A read at a revision that the node has needs no quorum.</summary>
/// <param name="sendAsync">Sends a request, and returns a server error as a response.</param>
internal sealed class ControlReader(Func<Request, CancellationToken, Task<Response>> sendAsync)
{
    internal async Task<MemberFiles> ReadAsync(long revision, CancellationToken cancellationToken)
    {
        List<DoozerEntry> nodes = await FileList.ReadAsync(sendAsync, MemberFiles.NodesGlob, revision, cancellationToken);
        IReadOnlyList<VoteSlot> slots = await ReadSlotsAsync(revision, cancellationToken);
        return new MemberFiles(revision, slots, MemberFiles.ReadNodes(nodes.Select(Describe)));
    }

    /// <summary>Reads only the voter slots. If the revision is null, the read is linearizable.</summary>
    internal async Task<IReadOnlyList<VoteSlot>> ReadSlotsAsync(long? revision, CancellationToken cancellationToken)
    {
        List<DoozerEntry> slots = await FileList.ReadAsync(sendAsync, MemberFiles.SlotsGlob, revision, cancellationToken);
        return MemberFiles.ReadSlots(slots.Select(Describe));
    }

    private static ControlFile Describe(DoozerEntry file) => new(file.Path, file.Text, file.Revision.Value);
}
