using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>One attempt to send a request through a channel.</summary>
/// <param name="reply">Completes with the reply or the call's exception.</param>
internal class Attempt<TReply>(Task<TReply> reply)
{
    /// <summary>Gets or sets the channel's index, which is <see cref="FrontDoors.None"/> until the request is sent.</summary>
    public int Door { get; set; } = FrontDoors.None;

    public Task<TReply> Reply => reply;
}

/// <summary>Combines concurrent requests of one kind into a single call, using <see cref="Gathering{T}"/>.</summary>
internal sealed class BatchedCalls<TRequest, TReply>
    where TReply : class
{
    private readonly FrontDoors _doors;
    private readonly ClusterConnection _connection;
    private readonly Func<int> _choose;
    private readonly Func<IStoreDoor, TRequest, Task<TReply>> _one;
    private readonly Func<IStoreDoor, TRequest[], Task<TReply?[]>> _many;
    private readonly Gathering<Call> _gathering;

    /// <param name="doors">The channels.</param>
    /// <param name="connection">Fails pending calls when a gateway is lost.</param>
    /// <param name="time">Measures how long requests wait for a batch.</param>
    /// <param name="choose">Selects the channel for a call.</param>
    /// <param name="one">Sends one request.</param>
    /// <param name="many">Sends a batch. A null reply means that its request must be resent alone.</param>
    /// <param name="sizeOf">Estimates the size of a request in bytes.</param>
    public BatchedCalls(
        FrontDoors doors,
        ClusterConnection connection,
        TimeProvider time,
        Func<int> choose,
        Func<IStoreDoor, TRequest, Task<TReply>> one,
        Func<IStoreDoor, TRequest[], Task<TReply?[]>> many,
        Func<TRequest, int> sizeOf)
    {
        (_doors, _connection) = (doors, connection);
        (_choose, _one, _many) = (choose, one, many);
        _gathering = new(
            StoreBatches.MaxRequests, StoreBatches.FullBytes, call => sizeOf(call.Request), calls => _ = SendAsync(calls), time);
    }

    /// <summary>Sends a request, alone or with others.</summary>
    public Attempt<TReply> Send(TRequest request)
    {
        var call = new Call(request, new(TaskCreationOptions.RunContinuationsAsynchronously));
        _gathering.Add(call);
        return call;
    }

    private async Task SendAsync(List<Call> calls)
    {
        var door = _choose();
        calls.ForEach(call => call.Door = door);
        TReply?[] replies;
        try
        {
            replies = calls.Count == 1
                ? [await _connection.WaitAsync(_one(_doors[door], calls[0].Request)).ConfigureAwait(false)]
                : await _connection.WaitAsync(_many(_doors[door], [.. calls.Select(call => call.Request)]))
                    .ConfigureAwait(false);
            if (replies.Length != calls.Count)
            {
                throw new InvalidOperationException($"a call with {calls.Count} requests brought {replies.Length} replies");
            }
        }
        catch (Exception exception)
        {
            // Each caller decides separately whether to retry.
            _gathering.Answered(calls.Count);
            calls.ForEach(call => call.Completion.SetException(exception));
            return;
        }

        _gathering.Answered(replies.Count(reply => reply is not null));
        for (var i = 0; i < calls.Count; i++)
        {
            if (replies[i] is { } reply)
            {
                calls[i].Completion.SetResult(reply);
            }
            else
            {
                _ = SendAsync([calls[i]]);
            }
        }
    }

    private sealed class Call(TRequest request, TaskCompletionSource<TReply> completion) : Attempt<TReply>(completion.Task)
    {
        public TRequest Request => request;

        public TaskCompletionSource<TReply> Completion => completion;
    }
}
