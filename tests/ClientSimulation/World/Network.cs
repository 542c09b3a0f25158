namespace Orleans.Doozer.ClientSimulation;

/// <summary>Carries calls between processes. It delays, reorders and loses requests and replies.</summary>
internal sealed class Network(World world)
{
    /// <summary>The probability that a client's request or reply is lost, and that it is delayed by seconds.</summary>
    public double Trouble { get; set; }

    public PageFaults PageFaults { get; } = new(world);

    /// <summary>The node that reaches no other node. Clients still reach it.</summary>
    public Node? Partitioned { get; private set; }

    /// <summary>Whether no node reaches another, so that the cluster has no leader. Clients still reach the nodes.</summary>
    public bool IsSplit { get; set; }

    /// <summary>The nodes that reach only one another. Clients still reach them.</summary>
    public HashSet<Node> Minority { get; } = [];

    /// <summary>The additional round trip between the clients and some nodes.</summary>
    public Dictionary<Node, TimeSpan> Distances { get; } = [];

    /// <summary>Partitions a node instead of the current one, or none.</summary>
    public void Partition(Node? node)
    {
        Partitioned?.Process.Machine.RecordFault(TimeSpan.Zero);
        Partitioned = node;
        world.Note($"partitioned: {node?.Id}");
    }

    /// <summary>Calls a node from a client. The task never completes if the request or the reply is lost.</summary>
    public Task<T> CallAsync<T>(Machine client, Node node, Func<NodeProcess, Task<T>> call)
    {
        client.Requests++;
        if (node.Process.Machine.IsDead && world.Chance(0.5))
        {
            return Task.FromException<T>(new NotSentException("connection refused"));
        }

        return SendAsync(client, node.Process, call, Trouble);
    }

    public bool Connects(Node one, Node other) =>
        !IsSplit && one != Partitioned && other != Partitioned && !other.Process.Machine.IsDead
        && Minority.Contains(one) == Minority.Contains(other);

    public Task<T> SendAsync<T>(Machine from, NodeProcess to, Func<NodeProcess, Task<T>> call, double trouble = 0)
    {
        var reply = new TaskCompletionSource<T>();
        Deliver(from, to.Machine, trouble, () => _ = AnswerAsync(from, to, call, trouble, reply));
        return reply.Task;
    }

    /// <summary>Lets the running node send a further reply without a request. The task never completes if it is lost.</summary>
    public Task<T> PushAsync<T>(Machine client, NodeProcess node, Func<NodeProcess, Task<T>> call)
    {
        var reply = new TaskCompletionSource<T>();
        _ = AnswerAsync(client, node, call, Trouble, reply);
        return reply.Task;
    }

    /// <summary>Sends a client a message that has no reply, after a delay.</summary>
    public void SendOneWay(Machine client, TimeSpan delay, Action receive) =>
        world.Scheduler.After(delay, () => Deliver(client, client, Trouble, receive));

    private async Task AnswerAsync<T>(
        Machine from, NodeProcess to, Func<NodeProcess, Task<T>> call, double trouble, TaskCompletionSource<T> reply)
    {
        try
        {
            var answer = await call(to);
            Deliver(from, from, trouble, () => reply.SetResult(answer));
        }
        catch (DoozerException exception)
        {
            Deliver(from, from, trouble, () => reply.SetException(exception));
        }
        catch (Exception exception)
        {
            world.Fail(nameof(Node), $"{to.Machine.Name} threw {exception}");
        }
    }

    /// <summary>Delivers the request or the reply of a call by <paramref name="caller"/>.</summary>
    private void Deliver(Machine caller, Machine to, double trouble, Action action)
    {
        if (caller.IsPartitioned || world.Chance(trouble))
        {
            caller.RecordFault(TimeSpan.Zero);
            return;
        }

        var delay = world.Latency(0.0002, 0.004);
        if (world.Chance(trouble))
        {
            delay = world.Seconds(0.01, world.Chance(0.2) ? 20 : 1);
            caller.RecordFault(delay);
        }

        to.Post(to == caller ? delay + caller.ReplyDelay : delay, action);
    }
}
