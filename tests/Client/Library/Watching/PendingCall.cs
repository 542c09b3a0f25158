namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>A call to a node, which the test answers.</summary>
internal sealed class PendingCall<TRequest, TReply>(string node, TRequest request, Action<TReply>? onPushed = null)
{
    private readonly TaskCompletionSource<TReply> _reply = new();

    public string Node => node;

    public TRequest Request => request;

    public Task<TReply> Task => _reply.Task;

    public void Push(TReply page) => onPushed!(page);

    public void Reply(TReply reply) => Inline.Run(() => _reply.SetResult(reply));

    public void Fail(Exception? cause = null) => Inline.Run(() => _reply.SetException(cause ?? new IOException("scripted loss")));
}
