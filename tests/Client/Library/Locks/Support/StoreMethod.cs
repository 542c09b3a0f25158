using System.Collections.Concurrent;

namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>Records one kind of request to a <see cref="MemoryLockStore"/>, and lets a test delay or fail it.</summary>
/// <typeparam name="TRequest">The recorded part of a request.</typeparam>
internal sealed class StoreMethod<TRequest>
{
    // A retry loop without a pause fails its test instead of spinning.
    private const int MaxCalls = 200;
    private readonly ConcurrentQueue<(TRequest Request, CancellationToken Token)> _calls = new();
    private readonly ChangeMonitor _called = new();
    private Func<TRequest, Task> _before = _ => Task.CompletedTask;
    private Task _reply = Task.CompletedTask;

    public int Count => _calls.Count;

    public TRequest[] Requests => [.. _calls.Select(call => call.Request)];

    public bool AreAllCanceled => _calls.All(call => call.Token.IsCancellationRequested);

    public Task UntilAsync(int count) => _called.UntilAsync(() => Count >= count);

    /// <summary>Rejects the requests that match, or all of them.</summary>
    public void Fail(Failure failure, Predicate<TRequest>? matches = null) =>
        _before = request => matches?.Invoke(request) == false ? Task.CompletedTask : Task.FromException(failure.ToException());

    /// <summary>Applies each request, and then reports that its outcome is unknown.</summary>
    public void LoseReplies() => _reply = Task.FromException(Failure.OutcomeUnknown.ToException());

    /// <summary>Delays requests until the returned action is called.</summary>
    public Action Hold()
    {
        var gate = new TaskCompletionSource();
        _before = _ => gate.Task;
        return () => Inline.Run(gate.SetResult);
    }

    /// <summary>Applies requests, and delays their replies until the returned action is called.</summary>
    public Action HoldReplies()
    {
        var gate = new TaskCompletionSource();
        _reply = gate.Task;
        return () => Inline.Run(gate.SetResult);
    }

    /// <summary>Answers new requests immediately again.</summary>
    public void Heal()
    {
        _before = _ => Task.CompletedTask;
        _reply = Task.CompletedTask;
    }

    public Task<T> CallAsync<T>(TRequest request, Func<T> apply, CancellationToken cancellationToken)
    {
        Assert.True(Count < MaxCalls, "the client repeats a request without a pause");
        var call = AnswerAsync(_before(request), _reply);
        _calls.Enqueue((request, cancellationToken));
        _called.Notify();
        return call;

        async Task<T> AnswerAsync(Task before, Task reply)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await before.WaitAsync(cancellationToken).ConfigureAwait(false);
            var result = apply();
            await reply.WaitAsync(cancellationToken).ConfigureAwait(false);
            return result;
        }
    }
}
