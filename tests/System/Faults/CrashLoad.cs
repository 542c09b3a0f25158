using System.Collections.Concurrent;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>
/// Generates load while nodes crash. Writers create files with distinct values on all nodes, and readers compare every
/// linearizable read with the writes acknowledged before it began.
/// </summary>
/// <param name="nodes">The nodes to send requests to.</param>
/// <param name="pause">The delay after each response, which keeps a long drill from filling the store.</param>
/// <param name="timeout">The request timeout.</param>
internal sealed class CrashLoad(IReadOnlyList<ServerAddress> nodes, TimeSpan pause = default, TimeSpan? timeout = null) : IAsyncDisposable
{
    private static int _loads;
    private readonly string _directory = $"/load/{Interlocked.Increment(ref _loads)}";
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _tasks = [];
    private long _acknowledgedCount;
    private long _counterRevision;
    private long _lastAcknowledged = TimeProvider.System.GetTimestamp();
    private long _longestGap;

    public ClusterIdentity? Identity { get; init; }

    /// <summary>Every acknowledged write: path, value and revision.</summary>
    public ConcurrentDictionary<string, (string Value, long Revision)> Acknowledged { get; } = new();

    /// <summary>Gets the reads that missed a write acknowledged before they began.</summary>
    public ConcurrentQueue<string> Stale { get; } = new();

    /// <summary>Gets the number of completed reads.</summary>
    public int Reads { get; private set; }

    public void Start(int writersPerNode)
    {
        foreach (var node in nodes)
        {
            for (var writer = 0; writer < writersPerNode; writer++)
            {
                var name = $"{node}-{writer}";
                _tasks.Add(Task.Run(() => WriteAsync(node, name)));
            }

            _tasks.Add(Task.Run(() => ReadAsync(node)));
        }

        _tasks.Add(Task.Run(AdvanceAsync));
    }

    /// <summary>Waits until the given number of additional writes is acknowledged.</summary>
    public async Task WaitForWritesAsync(int more, CancellationToken stop = default)
    {
        var target = Interlocked.Read(ref _acknowledgedCount) + more;
        await Wait.UntilAsync(
            () => Task.FromResult(Interlocked.Read(ref _acknowledgedCount) >= target), $"{more} more writes are acknowledged", stop: stop);
    }

    /// <summary>Resets the longest gap.</summary>
    public void ResetGap()
    {
        Interlocked.Exchange(ref _lastAcknowledged, TimeProvider.System.GetTimestamp());
        Interlocked.Exchange(ref _longestGap, 0);
    }

    /// <summary>The longest time without an acknowledged write since <see cref="ResetGap"/>.</summary>
    public TimeSpan LongestGap => TimeProvider.System.GetElapsedTime(0, Interlocked.Read(ref _longestGap));

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks);
    }

    private async Task WriteAsync(ServerAddress node, string name)
    {
        using var client = Connect(node);
        for (var number = 0; !_stop.IsCancellationRequested; number++)
        {
            var path = $"{_directory}/{name}/{number}";
            var value = $"{name}:{number}";
            var (outcome, revision) = await client.CreateAsync(path, value);
            if (outcome == Outcome.Ok)
            {
                Acknowledged[path] = (value, revision);
                NoteWrite();
                await RestAsync();
            }
            else
            {
                // The node may be down. The next attempt uses another file, so nothing is written twice.
                await PauseAsync();
            }
        }
    }

    private void NoteWrite()
    {
        Interlocked.Increment(ref _acknowledgedCount);
        var now = TimeProvider.System.GetTimestamp();
        var gap = now - Interlocked.Exchange(ref _lastAcknowledged, now);
        long longest;
        while (gap > (longest = Interlocked.Read(ref _longestGap)) && Interlocked.CompareExchange(ref _longestGap, gap, longest) != longest)
        {
        }
    }

    /// <summary>Increments a monotonic counter through any node that responds.</summary>
    private async Task AdvanceAsync()
    {
        var clients = nodes.Select(Connect).ToList();
        for (var number = 1; !_stop.IsCancellationRequested; number++)
        {
            var (outcome, revision) = await clients[number % clients.Count].SetAsync($"{_directory}/counter", $"{number}");
            if (outcome == Outcome.Ok)
            {
                Interlocked.Exchange(ref _counterRevision, revision);
                await RestAsync();
            }
            else
            {
                await PauseAsync();
            }
        }

        clients.ForEach(client => client.Dispose());
    }

    private async Task ReadAsync(ServerAddress node)
    {
        using var client = Connect(node);
        while (!_stop.IsCancellationRequested)
        {
            var acknowledged = Interlocked.Read(ref _counterRevision);
            if (await client.GetAsync($"{_directory}/counter") is not { } read)
            {
                await PauseAsync();
                continue;
            }

            Reads++;
            if (read.Revision < acknowledged)
            {
                Stale.Enqueue($"node {node} answered revision {read.Revision} after {acknowledged} had been acknowledged");
            }

            await RestAsync();
        }
    }

    private NodeClient Connect(ServerAddress node) => new(node, timeout) { Identity = Identity };

    private Task RestAsync() => pause > TimeSpan.Zero ? Task.Delay(pause) : Task.CompletedTask;

    private static Task PauseAsync() => Task.Delay(20);
}
