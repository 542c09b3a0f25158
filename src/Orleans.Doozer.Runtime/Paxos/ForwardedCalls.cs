using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// The calls that have forwarded writes to the leader and wait for its reply. A follower that decides their slots before the
/// leader finds the results in its own state, by request ID. It is thread-safe.
/// </summary>
internal sealed class ForwardedCalls
{
    private readonly Lock _lock = new();
    private readonly HashSet<Call> _calls = [];

    /// <summary>Returns the leader's reply, or the same results from this node's state if those come first.</summary>
    /// <param name="requests">The request ID of each command, or null for one without.</param>
    /// <param name="reply">The leader's reply. The call is tracked until it completes.</param>
    public Task<ProposeReply> Track(RequestId?[] requests, Task<ProposeReply> reply)
    {
        var call = new Call(requests);
        lock (_lock)
        {
            _calls.Add(call);
        }

        _ = CompleteFromLeaderAsync(call, reply);
        return call.Task;
    }

    /// <summary>Completes the calls whose commands are all applied. Only a step may call it.</summary>
    public void CompleteFrom(StateMachine machine)
    {
        lock (_lock)
        {
            _calls.RemoveWhere(call => call.TryCompleteFrom(machine));
        }
    }

    private async Task CompleteFromLeaderAsync(Call call, Task<ProposeReply> reply)
    {
        await ((Task)reply).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            _calls.Remove(call);
        }

        call.TrySetFromTask(reply);
    }

    // The leader's reply runs the continuations inline, because a hop through the thread pool would delay every forwarded write.
    private sealed class Call(RequestId?[] requests) : TaskCompletionSource<ProposeReply>, IThreadPoolWorkItem
    {
        private readonly List<CommandResult> _results = [];

        public bool TryCompleteFrom(StateMachine machine)
        {
            while (_results.Count < requests.Length)
            {
                if (requests[_results.Count] is not { } id || !machine.TryGetOutcome(id, out var outcome))
                {
                    return false;
                }

                _results.Add(new(CommandStatus.Applied, outcome.Error, outcome.Revision, machine.Applied, outcome.TimeMs));
            }

            // The callers must not run in the step.
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            return true;
        }

        void IThreadPoolWorkItem.Execute() => TrySetResult(new([.. _results]));
    }
}
