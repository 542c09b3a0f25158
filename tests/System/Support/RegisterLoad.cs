using System.Collections.Concurrent;
using Orleans.Doozer.Linearizability;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>
/// Runs clients on all nodes that set, compare-and-set, delete and read a few files. They record the history of calls and results
/// that <see cref="LinearizabilityChecker"/> checks.
/// </summary>
/// <param name="nodes">The nodes to send requests to.</param>
/// <param name="timeout">The request timeout.</param>
internal sealed class RegisterLoad(IReadOnlyList<ServerAddress> nodes, TimeSpan? timeout = null) : IAsyncDisposable
{
    private const int Files = 3;
    private static int _loads;
    private readonly string _directory = $"/register/{Interlocked.Increment(ref _loads)}";
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Operation> _history = new();
    private readonly List<Task> _tasks = [];

    private static long Now => TimeProvider.System.GetTimestamp();

    public IReadOnlyCollection<Operation> History => _history;

    public ClusterIdentity? Identity { get; init; }

    /// <summary>Gets the delay after each answered operation, which keeps the history small enough to check.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(2);

    public void Start()
    {
        foreach (var node in nodes)
        {
            _tasks.Add(Task.Run(() => RunAsync(node, $"{node}w", WriteAsync)));
            _tasks.Add(Task.Run(() => RunAsync(node, $"{node}s", SwapAsync)));
            _tasks.Add(Task.Run(() => RunAsync(node, $"{node}r", async (client, name, number) => await ReadAsync(client, name, File(number)) is not null)));
        }
    }

    public Task WaitForOperationsAsync(int more)
    {
        var target = _history.Count + more;
        return Wait.UntilAsync(() => Task.FromResult(_history.Count >= target), $"{more} more operations on registers are recorded");
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private string File(int number) => $"{_directory}/{number % Files}";

    private async Task RunAsync(ServerAddress node, string name, Func<NodeClient, string, int, Task<bool>> act)
    {
        using var client = new NodeClient(node, timeout) { Identity = Identity };
        for (var number = 0; !_stop.IsCancellationRequested; number++)
        {
            // The longer delay backs off from a node that may be down.
            await Task.Delay(await act(client, name, number) ? Pause : 10 * Pause);
        }
    }

    private async Task<bool> WriteAsync(NodeClient client, string name, int number)
    {
        var (path, called) = (File(number / 2), Now);
        var value = number % 10 == 9 ? null : $"{name}{number}";
        var outcome = value is null ? await client.DeleteAsync(path) : (await client.SetAsync(path, value)).Outcome;
        Note(outcome, Operation.Write(path, value, Of(outcome), called, Now, name));
        return outcome == Outcome.Ok;
    }

    private async Task<bool> SwapAsync(NodeClient client, string name, int number)
    {
        var path = File(number);
        if (await ReadAsync(client, name, path) is not { } seen)
        {
            return false;
        }

        var (called, value) = (Now, $"{name}{number}");
        var outcome = await client.CompareAndSetAsync(path, value, seen.Revision);
        Note(outcome, Operation.CompareAndSet(path, Content(seen), value, Of(outcome), called, Now, name));
        return outcome is Outcome.Ok or Outcome.Refused;
    }

    private async Task<(string Value, long Revision)?> ReadAsync(NodeClient client, string name, string path)
    {
        var called = Now;
        var read = await client.GetAsync(path);
        if (read is { } seen)
        {
            Note(Outcome.Ok, Operation.Read(path, Content(seen), called, Now, name));
        }

        return read;
    }

    private static string? Content((string Value, long Revision) seen) => seen.Revision == 0 ? null : seen.Value;

    private static Linearizability.Outcome Of(Outcome outcome) => outcome switch
    {
        Outcome.Ok => Linearizability.Outcome.Ok,
        Outcome.Refused => Linearizability.Outcome.Failed,
        _ => Linearizability.Outcome.Unknown,
    };

    private void Note(Outcome outcome, Operation operation)
    {
        if (outcome != Outcome.Unsent)
        {
            _history.Enqueue(operation);
        }
    }
}
