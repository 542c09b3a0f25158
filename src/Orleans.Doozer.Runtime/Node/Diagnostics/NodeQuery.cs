using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>A node's answer, or the reason why there is none.</summary>
internal readonly record struct NodeReply<T>(NodeId Node, T? Answer, string? Problem)
    where T : class
{
    /// <summary>Gets whether the node is running but rejects this node's secret or certificate.</summary>
    public bool IsRefusal { get; init; }
}

/// <summary>Queries nodes in parallel, with a timeout for each.</summary>
internal static class NodeQuery
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public static Task<NodeReply<T>[]> QueryAllAsync<T>(
        IReadOnlyList<NodeId> nodes, Func<NodeId, CancellationToken, Task<T>> query, TimeProvider time)
        where T : class => Task.WhenAll(nodes.Select(node => QueryAsync(node, query, time)));

    private static async Task<NodeReply<T>> QueryAsync<T>(
        NodeId node, Func<NodeId, CancellationToken, Task<T>> query, TimeProvider time)
        where T : class
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        try
        {
            return new(node, await query(node, timeout.Token), null);
        }
        catch (OperationCanceledException)
        {
            return new(node, null, $"it did not answer within {Timeout.TotalSeconds:0} s");
        }
        catch (DoozerException exception)
        {
            return new(node, null, exception.Message) { IsRefusal = exception.Code == DoozerErrorCode.AccessDenied };
        }
    }
}
