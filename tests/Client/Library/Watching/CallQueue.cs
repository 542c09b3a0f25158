using System.Threading.Channels;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>The calls of one kind that the test has not taken yet.</summary>
internal sealed class CallQueue<TRequest, TReply>
{
    private readonly Channel<PendingCall<TRequest, TReply>> _calls = Channel.CreateUnbounded<PendingCall<TRequest, TReply>>();

    public bool IsEmpty => _calls.Reader.Count == 0;

    public Task<TReply> Add(PendingCall<TRequest, TReply> call)
    {
        _calls.Writer.TryWrite(call);
        return call.Task;
    }

    /// <summary>Takes a call that must have been made already.</summary>
    public PendingCall<TRequest, TReply> Take()
    {
        Assert.True(_calls.Reader.TryRead(out var call), $"the client has sent no {typeof(TRequest).Name}");
        return call;
    }

    /// <summary>Takes a call that another thread makes.</summary>
    public Task<PendingCall<TRequest, TReply>> TakeAsync() => _calls.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang);
}
