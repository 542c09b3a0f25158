using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>Handles batched calls. Each request is admitted, executed and answered independently.</summary>
internal static class BatchRequests
{
    public static async Task<WriteReply[]> WriteAsync(IStoreNode node, WriteRequest[] requests)
    {
        if (DescribeExcess(requests.Length) is { } problem)
        {
            return Array.ConvertAll(requests, _ => new WriteReply(DoozerErrorCode.LimitExceeded, problem, default, 0));
        }

        return await Task.WhenAll(Array.ConvertAll(requests, request => node.WriteAsync(request, CancellationToken.None)))
            .ConfigureAwait(false);
    }

    public static async Task<GetReply?[]> ReadAsync(ReadRequests reads, PathRequest[] requests)
    {
        if (DescribeExcess(requests.Length) is { } problem)
        {
            return Array.ConvertAll(
                requests, _ => new GetReply(new ReadStatus(DoozerErrorCode.LimitExceeded, problem, default, 0), null));
        }

        var replies = await Task.WhenAll(Array.ConvertAll(requests, request => reads.GetAsync(request, CancellationToken.None)))
            .ConfigureAwait(false);

        // A response that is too large for Orleans would close the shared connection. The first reply is always included.
        var answered = new GetReply?[replies.Length];
        var bytes = 0;
        for (var i = 0; i < replies.Length && (i == 0 || bytes < StoreBatches.FullBytes); i++)
        {
            answered[i] = replies[i];
            bytes += replies[i].Entry?.Value.Length ?? 0;
        }

        return answered;
    }

    private static string? DescribeExcess(int count) => count <= StoreBatches.MaxRequests
        ? null
        : $"the call has {count} requests; at most {StoreBatches.MaxRequests} are allowed (StoreBatches.MaxRequests)";
}
