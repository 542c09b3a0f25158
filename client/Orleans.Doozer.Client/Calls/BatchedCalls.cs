using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>One attempt to send a request through a channel.</summary>
/// <param name="reply">Completes with the reply or the call's exception.</param>
internal class Attempt<TReply>(Task<TReply> reply)
{
    /// <summary>Gets or sets the channel, which is null until the request is sent.</summary>
    public ChannelState? Channel { get; set; }

    /// <summary>Gets or sets the timestamp at which the attempt started.</summary>
    public long StartedAt { get; set; }

    /// <summary>Gets or sets the latest probe of the channel, if the request waits for a revision.</summary>
    public Task<bool>? Probe { get; set; }

    public Task<TReply> Reply => reply;
}

/// <summary>Combines concurrent requests of one kind into a single call, using <see cref="RequestBatcher{T}"/>.</summary>
internal sealed class BatchedCalls<TRequest, TReply>
    where TReply : class
{
    private readonly ChannelPool _channels;
    private readonly ClusterConnection _connection;
    private readonly Func<ChannelState> _selectChannel;
    private readonly Func<IStoreChannel, TRequest, Task<TReply>> _sendOne;
    private readonly Func<IStoreChannel, TRequest[], Task<TReply?[]>> _sendBatch;
    private readonly Func<TRequest, TReply, bool> _isServed;
    private readonly TimeProvider _time;
    private readonly RequestBatcher<Call> _batcher;

    /// <param name="channels">The channels.</param>
    /// <param name="connection">Fails pending calls when a gateway is lost.</param>
    /// <param name="time">Measures how long requests wait for a batch.</param>
    /// <param name="selectChannel">Selects the channel for a call.</param>
    /// <param name="sendOne">Sends one request.</param>
    /// <param name="sendBatch">Sends a batch. A null reply means that its request must be resent alone.</param>
    /// <param name="sizeOf">Estimates the size of a request in bytes.</param>
    /// <param name="isServed">Determines whether a reply needed a majority.</param>
    public BatchedCalls(
        ChannelPool channels,
        ClusterConnection connection,
        TimeProvider time,
        Func<ChannelState> selectChannel,
        Func<IStoreChannel, TRequest, Task<TReply>> sendOne,
        Func<IStoreChannel, TRequest[], Task<TReply?[]>> sendBatch,
        Func<TRequest, int> sizeOf,
        Func<TRequest, TReply, bool> isServed)
    {
        _isServed = isServed;
        _time = time;
        (_channels, _connection) = (channels, connection);
        (_selectChannel, _sendOne, _sendBatch) = (selectChannel, sendOne, sendBatch);
        _batcher = new(StoreBatches.MaxRequests, StoreBatches.FullBytes, call => sizeOf(call.Request), SendByContext, time);
    }

    /// <summary>Sends a request, alone or with others.</summary>
    public Attempt<TReply> Send(TRequest request)
    {
        var call = new Call(request, new(TaskCreationOptions.RunContinuationsAsynchronously))
        {
            Context = _channels.CaptureContext(),
        };
        _batcher.Add(call);
        return call;
    }

    /// <summary>Sends one call for each distinct context, so that call filters see every request with its caller's.</summary>
    private void SendByContext(List<Call> calls)
    {
        if (calls.TrueForAll(static call => call.Context is null))
        {
            _ = SendAsync(calls);
            return;
        }

        foreach (var group in calls.GroupBy(static call => call.Context))
        {
            _ = SendAsync([.. group]);
        }
    }

    private async Task SendAsync(List<Call> calls)
    {
        // An async method does not leak its changes of the context to its caller.
        calls[0].Context?.Restore();
        var channel = _selectChannel();
        calls.ForEach(call => call.Channel = channel);
        var sentAt = _time.GetTimestamp();
        TReply?[] replies;
        try
        {
            replies = calls.Count == 1
                ? [await _connection.WaitAsync(_sendOne(_channels[channel], calls[0].Request)).ConfigureAwait(false)]
                : await _connection.WaitAsync(_sendBatch(_channels[channel], [.. calls.Select(call => call.Request)]))
                    .ConfigureAwait(false);
            if (replies.Length != calls.Count)
            {
                throw new InvalidOperationException($"a batch of {calls.Count} requests returned {replies.Length} replies");
            }
        }
        catch (Exception exception)
        {
            // Each caller decides separately whether to retry.
            _batcher.Complete(calls.Count);
            calls.ForEach(call => call.Completion.SetException(exception));
            return;
        }

        _channels.RecordReply(channel, sentAt, IsAnyServed(calls, replies));
        _batcher.Complete(replies.Count(reply => reply is not null));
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

    private bool IsAnyServed(List<Call> calls, TReply?[] replies)
    {
        for (var i = 0; i < replies.Length; i++)
        {
            if (replies[i] is { } reply && _isServed(calls[i].Request, reply))
            {
                return true;
            }
        }

        return false;
    }

    private sealed class Call(TRequest request, TaskCompletionSource<TReply> completion) : Attempt<TReply>(completion.Task)
    {
        public TRequest Request => request;

        public CallContext? Context { get; init; }

        public TaskCompletionSource<TReply> Completion => completion;
    }
}
