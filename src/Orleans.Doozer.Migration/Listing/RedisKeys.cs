using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace Orleans.Doozer.Migration;

/// <summary>Lists a service's states in Redis with <c>SCAN</c>.</summary>
internal static class RedisKeys
{
    private const int ClusterSlots = 16_384;
    private const int PageSize = 1_000;

    // The count is another scan, which reveals keys that have moved between nodes meanwhile.
    public static StateKeys Create(IConnectionMultiplexer redis, string serviceId) => StateKeys.FromRedis(
        token => ScanAsync(redis, serviceId, token),
        token => ScanAsync(redis, serviceId, token).Distinct().LongCountAsync(token).AsTask());

    private static async IAsyncEnumerable<string> ScanAsync(
        IConnectionMultiplexer redis, string serviceId, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var pattern = $"{string.Concat(serviceId.Select(Escape))}/state/*";
        var database = redis.GetDatabase().Database;
        foreach (var server in await FindPrimariesAsync(redis))
        {
            await foreach (var key in server.KeysAsync(database, pattern, PageSize).WithCancellation(cancellationToken))
            {
                yield return key.ToString();
            }
        }
    }

    private static string Escape(char character) => character is '*' or '?' or '[' or '\\' ? $"\\{character}" : $"{character}";

    private static async Task<IEnumerable<IServer>> FindPrimariesAsync(IConnectionMultiplexer redis)
    {
        var endpoint = await redis.GetDatabase().IdentifyEndpointAsync(flags: CommandFlags.DemandMaster);
        var server = redis.GetServer(endpoint ?? throw new IOException("Redis has no connected primary"));
        if (server.ServerType != ServerType.Cluster)
        {
            return [server];
        }

        // An unreachable primary must fail the scan, so the nodes come from the cluster and not from the open connections.
        var cluster = server.ClusterConfiguration;
        var primaries = cluster?.Nodes.Where(node => !node.IsReplica && node.Slots.Count > 0).ToList() ?? [];
        var slots = primaries.SelectMany(node => node.Slots).Sum(range => range.To - range.From + 1);
        if (slots < ClusterSlots)
        {
            throw new IOException($"the primaries of the Redis cluster serve only {slots} of {ClusterSlots} slots");
        }

        return primaries.Select(node => redis.GetServer(node.EndPoint!));
    }
}
