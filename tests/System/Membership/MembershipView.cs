using Orleans.Doozer.Clustering;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>Reads the Orleans membership table from a node's membership register.</summary>
internal sealed class MembershipView(ClusterIdentity? identity = null) : IDisposable
{
    private const int RegisterOffset = 15_000;
    private readonly RegisterClient _client =
        new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(2), TimeProvider.System, identity);

    /// <summary>Returns the table, or null if the node cannot provide it.</summary>
    public async Task<RegisterState?> ReadAsync(ServerAddress at)
    {
        try
        {
            return await _client.CallAsync($"{at.Host}:{at.Port + RegisterOffset}", "", new ReadRequest(), default) is ReadReply read ? read.State : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Waits until a node's latest silo is declared dead.</summary>
    /// <returns>The elapsed time.</returns>
    public Task<TimeSpan> WaitUntilDeadAsync(string node, ServerAddress at, TimeSpan timeout, CancellationToken stop) => Wait.UntilAsync(
        async () => await ReadAsync(at) is { } state && StatusOf(state, node) == SiloStatus.Dead, $"{node} is dead in Orleans' membership", timeout, stop);

    public void Dispose() => _client.Dispose();

    private static SiloStatus StatusOf(RegisterState state, string node) =>
        (SiloStatus)(state.Rows.Values.Where(row => row.SiloName == node).MaxBy(row => SiloAddress.FromParsableString(row.Silo).Generation)?.Status ?? 0);
}
