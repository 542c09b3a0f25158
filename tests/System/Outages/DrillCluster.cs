using System.Diagnostics;
using Orleans.Doozer.SystemTests.Network;
using Orleans.Doozer.SystemTests.Scripts;

namespace Orleans.Doozer.SystemTests.Outages;

/// <summary>The silos and Orleans clients of an application, each in a network namespace of its own.</summary>
internal sealed class DrillCluster : IAsyncDisposable
{
    // After an outage of the register, Orleans can delay an eviction by a minute.
    private static readonly TimeSpan WaitLimit = TimeSpan.FromMinutes(2);
    private readonly NetworkLab _lab;
    private readonly MembershipView _membership = new();
    private readonly StatusPoller _status;
    private readonly CancellationToken _stop;

    public DrillCluster(string root, (string Name, DrillRole Role)[] processes, bool runsGrains, CancellationToken stop)
    {
        _stop = stop;
        _lab = new(processes.Length);
        var names = Array.ConvertAll(processes, process => process.Name);
        var storage = _lab.Addresses.Where((_, index) => processes[index].Role == DrillRole.Storage).ToList();
        string[] hosts = [.. storage.Select(address => address.Host)];
        _status = new(storage);
        All = [.. _lab.Addresses.Select((address, index) => new DrillProcess(
            new(names[index], processes[index].Role, address.Host, address.Port, hosts, names) { RunsGrains = runsGrains },
            _lab.Wrapper(index), root))];
    }

    public List<DrillProcess> All { get; }

    /// <summary>Gets the network, whose node numbers are the indexes of <see cref="All"/>.</summary>
    public NetworkLab Lab => _lab;

    public List<DrillProcess> Storage => All.FindAll(process => process.Role == DrillRole.Storage);

    public async Task StartAsync()
    {
        foreach (var group in All.GroupBy(process => process.Role))
        {
            await StartAsync([.. group]);
        }

        await RecoverAsync();
    }

    /// <summary>Starts processes, and waits until their hosts have started.</summary>
    public Task StartAsync(List<DrillProcess> processes)
    {
        processes.ForEach(process => process.Start());
        return UntilAsync(
            () => processes.TrueForAll(process => process.Started is not null),
            $"{string.Join(", ", processes)} started");
    }

    public async Task<DrillProcess> FindLeaderAsync() =>
        Storage[StatusPoller.FindLeader((await _status.WaitUntilAgreedAsync(WaitLimit, _stop)).Reports)];

    public void Isolate(DrillProcess process) => _lab.Cut(Partition.Off($"{process}", All.IndexOf(process), All.Count).Directions);

    public void Heal() => _lab.Heal();

    public Task WaitUntilEvictedAsync(DrillProcess silo) => UntilAsync(
        async () => await ReadLiveSilosAsync(Storage.First(other => other != silo)) is { } live && !live.Contains(silo.Started!.Value),
        $"{silo} is declared dead");

    /// <summary>
    /// Restarts processes that exit, as a supervisor does. Returns once all of them serve, exactly their silos are members, and
    /// the store tolerates another failure.
    /// </summary>
    public async Task RecoverAsync()
    {
        var since = Stopwatch.GetTimestamp();
        await UntilAsync(
            async () =>
            {
                All.FindAll(process => !process.Node.IsRunning).ForEach(process => process.Start());
                var silos = All.Where(process => process.Role != DrillRole.Client).Select(process => process.Started?.Value);
                return All.TrueForAll(process => process.Serves(since))
                    && await ReadLiveSilosAsync(Storage[0]) is { } live && live.SetEquals(silos);
            },
            "all processes serve, and exactly their silos are members");
        await _status.WaitUntilAgreedAsync(WaitLimit, _stop);
    }

    public Task UntilAsync(Func<bool> holds, string expected) => UntilAsync(() => Task.FromResult(holds()), expected);

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Task.WhenAll(All.Select(process => process.Node.DisposeAsync().AsTask()));
        }
        finally
        {
            _status.Dispose();
            _membership.Dispose();
            _lab.Dispose();
        }
    }

    private async Task<HashSet<string?>?> ReadLiveSilosAsync(DrillProcess at) => (await _membership.ReadAsync(at.Node.Address))?
        .Rows.Values.Where(row => row.Status != (int)SiloStatus.Dead).Select(row => (string?)row.Silo).ToHashSet();

    // Frequent polls would cost more than the application's load.
    private Task<TimeSpan> UntilAsync(Func<Task<bool>> holds, string expected) => Wait.UntilAsync(
        async () =>
        {
            await Task.Delay(DrillApplication.Pause, _stop);
            return await holds();
        },
        expected, WaitLimit, _stop);
}
