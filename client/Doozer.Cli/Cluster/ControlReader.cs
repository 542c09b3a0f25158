using System.Text;
using Doozer.Cli.Calls;
using Orleans.Doozer.Protocol;

namespace Doozer.Cli.Cluster;

/// <summary>Reads the files about the members. At a revision that the node has, no quorum is asked.</summary>
/// <param name="askAsync">Sends a request; an error of the server comes back as a response.</param>
internal sealed class ControlReader(Func<Request, CancellationToken, Task<Response>> askAsync)
{
    internal async Task<MemberFiles> ReadAsync(long revision, CancellationToken cancellationToken)
    {
        List<Response> nodes = await FileList.ReadAsync(askAsync, MemberFiles.NodesGlob, revision, cancellationToken);
        return new MemberFiles(revision, await ReadSlotsAsync(revision, cancellationToken), MemberFiles.ReadNodes(nodes.Select(Describe)));
    }

    /// <summary>The slots alone; as of now, by the word of a quorum, when no revision is given.</summary>
    internal async Task<IReadOnlyList<VoteSlot>> ReadSlotsAsync(long? revision, CancellationToken cancellationToken) =>
        MemberFiles.ReadSlots((await FileList.ReadAsync(askAsync, MemberFiles.SlotsGlob, revision, cancellationToken)).Select(Describe));

    private static ControlFile Describe(Response file) => new(file.Path, Encoding.UTF8.GetString(file.Value.Span), file.Rev);
}
