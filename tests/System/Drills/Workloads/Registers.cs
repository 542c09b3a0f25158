using Orleans.Doozer.Linearizability;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Runs a <see cref="RegisterLoad"/> on every node, whose history must be linearizable.</summary>
internal sealed class Registers : Workload
{
    private RegisterLoad? _load;
    private long _operations;
    private long _reads;
    private long _writes;

    /// <summary>Gets the delay after each call, or null for the default of the host.</summary>
    public TimeSpan? Pause { get; init; }

    public TimeSpan? Timeout { get; init; }

    /// <summary>Gets whether one history spans all rounds. Otherwise each has its own, which is quicker to check.</summary>
    public bool IsContinuous { get; init; }

    /// <summary>Returns the completed calls of this history. A client's name begins with the address of its node.</summary>
    public IEnumerable<Operation> CallsAt(List<Member> nodes)
    {
        var prefixes = nodes.ConvertAll(node => $"{node.Address}");
        return _load!.History.Where(call => prefixes.Exists(prefix => call.Client.StartsWith(prefix, StringComparison.Ordinal)));
    }

    public Task WaitForOperationsAsync(int more) => _load!.WaitForOperationsAsync(more);

    public override Task StartAsync()
    {
        Run.Defer(() => _load?.DisposeAsync().AsTask() ?? Task.CompletedTask);
        return Task.CompletedTask;
    }

    public override async Task BeginRoundAsync()
    {
        if (_load is null || !IsContinuous)
        {
            await CheckAsync();

            // The pace of doozerd would leave a starting silo too little CPU for its compilation.
            var pause = Pause ?? TimeSpan.FromMilliseconds(Cluster.HasSilos ? 20 : 2);
            _load = new(Cluster.Addresses, Timeout) { Pause = pause, Identity = Cluster.Identity };
            _load.Start();
        }
    }

    public override async Task<string> FinishAsync()
    {
        await CheckAsync();
        Require.That(_reads > 0 && _writes > 0, $"a history with {_reads} reads and {_writes} successful writes proves nothing");
        return $"{_operations} operations linearizable";
    }

    private async Task CheckAsync()
    {
        if (Interlocked.Exchange(ref _load, null) is { } load)
        {
            await load.DisposeAsync();
            Judge.RequireLinearizable(load.History);
            _operations += load.History.Count;
            _reads += load.History.Count(call => call is { IsRead: true, Outcome: Linearizability.Outcome.Ok });
            _writes += load.History.Count(call => call is { IsRead: false, Outcome: Linearizability.Outcome.Ok });
        }
    }
}
