using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// The scripts' continuous load on every node. It has writers of distinct values, readers that detect stale reads, and clients
/// whose history is checked for linearizability. It is paced so that a long script does not fill the store.
/// </summary>
internal sealed class ScriptLoad(IReadOnlyList<ServerAddress> nodes, TimeSpan? timeout = null) : IAsyncDisposable
{
    private const int WritersPerNode = 2;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(25);
    private readonly CrashLoad _files = new(nodes, Pause, timeout);
    private readonly RegisterLoad _registers = new(nodes, timeout);

    public IReadOnlyList<ServerAddress> Nodes => nodes;

    public RegisterLoad Registers => _registers;

    /// <summary>Gets the number of acknowledged writes of distinct values.</summary>
    public int AcknowledgedCount => _files.Acknowledged.Count;

    public void Start()
    {
        _files.Start(WritersPerNode);
        _registers.Start();
    }

    /// <summary>Switches the history to a new set of files.</summary>
    public void BeginEpoch() => _registers.Epoch++;

    public Task WaitForWritesAsync(int more, CancellationToken stop) => _files.WaitForWritesAsync(more, stop);

    /// <summary>Checks that every node has all writes acknowledged so far, while the load continues.</summary>
    /// <returns>A summary of the check.</returns>
    public async Task<string> RequireKeptAsync()
    {
        var start = TimeProvider.System.GetTimestamp();
        var writes = _files.Acknowledged.ToArray();
        await Judge.RequireKeptAsync(nodes, writes);
        Judge.RequireFresh(_files);
        return $"all {writes.Length} acknowledged writes are at every node (read in {ScriptRun.Since(start)})";
    }

    /// <summary>Stops the load and runs all checks.</summary>
    /// <returns>A summary of the checks.</returns>
    public async Task<string> StopAndCheckAsync()
    {
        await _files.StopAsync();
        await _registers.StopAsync();
        await Judge.RequireKeptAsync(nodes, [.. _files.Acknowledged]);
        Judge.RequireFresh(_files);
        return $"{AcknowledgedCount} acknowledged writes at every node, {_files.Reads} reads not stale, {Judge.RequireLinearizable(_registers)}";
    }

    public async ValueTask DisposeAsync()
    {
        await _files.DisposeAsync();
        await _registers.DisposeAsync();
    }
}
