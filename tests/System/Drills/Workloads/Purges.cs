using System.Collections.Concurrent;
using System.Globalization;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Erases one account and one file after another through the silos of <see cref="UpgradedStreams"/>. After an acknowledged purge,
/// no view may have the account, and no node may return the file's old value.
/// </summary>
internal sealed class Purges : Workload
{
    private const int PurgesPerStep = 3;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly ConcurrentQueue<(string Name, Revision Written)> _erased = new();
    private Func<Task> _end = null!;
    private int _queries;

    public override Task StartAsync()
    {
        _end = Run.RunInBackground(async stop =>
        {
            for (var number = 0; ; number++)
            {
                await TryEraseAsync(SiloOf(number), $"erased{number}", stop);
                await TryQueryAsync(SiloOf(number / Cluster.Silos.Count), stop);
                await Task.Delay(200, stop);
            }
        });
        return CheckRoundAsync();
    }

    public override Task CheckRoundAsync()
    {
        var goal = _erased.Count + PurgesPerStep;
        return Run.UntilAsync(() => _erased.Count >= goal, "the purges continue", Limit);
    }

    public override async Task<string> FinishAsync()
    {
        await _end();
        foreach (var silo in Cluster.Silos)
        {
            await Run.UntilAsync(() => TryQueryAsync(silo, Run.Stop), $"{silo} answers queries", Limit);
            await using var doozer = DoozerClient.Connect(DrillCluster.UriOf(silo), new() { SinglePort = true });
            foreach (var (name, written) in _erased)
            {
                var files = doozer.WalkAsync($"/grain/*/*/account*{name}/*", cancellationToken: Run.Stop);
                Require.That(!await files.AnyAsync(Run.Stop), $"{silo} has a file of the purged account {name}");
                Require.That(await IsErasedAsync(doozer, $"/notes/{name}", written), $"{silo} has the purged note of {name}");
            }
        }

        return $"{_erased.Count} accounts and files stay purged, and none of {_queries} queries returned one";
    }

    private Member SiloOf(int number) => Cluster.Silos[number % Cluster.Silos.Count];

    private async Task TryEraseAsync(Member silo, string name, CancellationToken stop)
    {
        if (await Orders.TryPostAsync(Http, Orders.AddressOf(silo, $"/erase/{name}"), stop) is { } revision)
        {
            _erased.Enqueue((name, new(long.Parse(revision, CultureInfo.InvariantCulture))));
        }
    }

    private async Task<bool> TryQueryAsync(Member silo, CancellationToken stop)
    {
        var erased = _erased.Select(each => each.Name).ToList();
        Row[] rows;
        try
        {
            rows = (await Http.GetFromJsonAsync<Row[]>(Orders.AddressOf(silo, "/accounts"), stop))!;
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            // The silo is stopped, or a purge has made its view reload.
            return false;
        }

        var kept = rows.Select(row => row.Name).Intersect(erased).ToList();
        Require.That(kept is [], $"the view of {silo} has the purged accounts {string.Join(' ', kept.Take(5))}");
        _queries++;
        return true;
    }

    private async Task<bool> IsErasedAsync(DoozerClient doozer, string path, Revision written)
    {
        try
        {
            await doozer.GetAsync(path, DoozerRead.At(written), Run.Stop);
            return false;
        }
        catch (DoozerTooLateException)
        {
            return true;
        }
    }

    private sealed record Row(string Name);
}
