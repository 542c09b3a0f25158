namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Uses an access token as hard as it can, with one kind of load after another. It expects rejections, and prints a line after
/// each load.
/// </summary>
internal sealed class NeighborLoad(NodePlan plan)
{
    public const string LargeFile = "/shared/large";
    public const string SmallFiles = "/shared/small";
    private const int Clients = 4;
    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan PauseAfterRejection = TimeSpan.FromMilliseconds(500);
    private static readonly byte[] LargeValue = new byte[900_000];
    private readonly string _name = plan.Name;

    // The clients read DOOZER_TOKEN.
    private readonly DoozerClient[] _clients = [.. Enumerable.Range(0, Clients).Select(_ => DoozerClient.Connect(plan.Uri))];
    private long _files;

    private delegate Task Request(IDoozer doozer, int worker, CancellationToken stop);

    private (string Name, int Workers, Request Request)[] Loads =>
    [
        ("large reads", 200, (doozer, _, stop) => doozer.GetAsync(LargeFile, default, stop)),
        ("listings", 100, (doozer, _, stop) => doozer.WalkAsync($"{SmallFiles}/*", default, stop).CountAsync(stop).AsTask()),
        ("future reads", 2000, (doozer, _, stop) => doozer.GetAsync(LargeFile, DoozerRead.At(new(int.MaxValue)), stop)),
        ("large writes", 40, (doozer, i, stop) => doozer.SetAsync($"/load/{_name}/{i % 2}", LargeValue, Revision.Clobber, stop)),
        ("small writes", 2000, (doozer, i, stop) => doozer.SetAsync($"/load/{_name}/small/{i}", "1", Revision.Clobber, stop)),
        ("imports", 8, ImportAsync),
        ("watches", 8000, WatchAsync),
        ("locks", 200, LockAsync),
    ];

    private static async Task WatchAsync(IDoozer doozer, int worker, CancellationToken stop)
    {
        // The first watch of each client receives the large values of all neighbors.
        var glob = worker < Clients ? "/load/**" : $"/load/quiet/{worker}/*";
        await doozer.WatchAsync(glob, null, stop).Take(10).CountAsync(stop);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        var random = new Random(plan.Seed);
        while (!stop.IsCancellationRequested)
        {
            var loads = Loads;
            random.Shuffle(loads);
            foreach (var (load, workers, request) in loads)
            {
                using var phase = CancellationTokenSource.CreateLinkedTokenSource(stop);
                phase.CancelAfter(Phase);
                var counts = await Task.WhenAll(Enumerable.Range(0, workers).Select(i => RepeatAsync(request, i, phase.Token)));
                Console.WriteLine(
                    $"{_name}: {counts.Sum(count => count.Done)} {load}, {counts.Sum(count => count.Rejected)} rejected");
                if (counts.Any(count => count.Done > 0))
                {
                    DrillEvent.Print(new(DrillEventKind.Flooded, Value: load));
                }
            }
        }
    }

    private async Task<(int Done, int Rejected)> RepeatAsync(Request request, int worker, CancellationToken stop)
    {
        var count = (Done: 0, Rejected: 0);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await request(_clients[worker % Clients], worker, stop);
                count.Done++;
            }
            catch (DoozerException exception) when (exception.Code != DoozerErrorCode.AccessDenied)
            {
                count.Rejected++;
                await Task.Delay(PauseAfterRejection, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                break;
            }
        }

        return count;
    }

    /// <summary>Creates versioned files in deep directories, which cost more memory than the quota counts.</summary>
    private Task<TransactionResult> ImportAsync(IDoozer doozer, int worker, CancellationToken stop)
    {
        var transaction = doozer.Transaction();
        for (var i = 0; i < DoozerTransaction.MaxParts; i++)
        {
            var file = Interlocked.Increment(ref _files) % 10_000;
            transaction = transaction.Set($"/config/{_name}/{file}/eu/orders/2026/12/state", $"{worker}");
        }

        return transaction.CommitAsync(stop);
    }

    private async Task LockAsync(IDoozer doozer, int worker, CancellationToken stop)
    {
        await using var held = await doozer.AcquireLockAsync($"{_name}/{worker % 50}", stop);
    }
}
