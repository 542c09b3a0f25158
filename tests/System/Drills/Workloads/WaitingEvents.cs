using System.Collections.Concurrent;
using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Schedules events through the silos of <see cref="UpgradedStreams"/>. Each acknowledged one must arrive, and not early, or
/// still be stored. The last version first schedules a long series, so that some events wait through the whole upgrade.
/// </summary>
internal sealed class WaitingEvents : Workload
{
    private const string Key = "later";
    private const int SeriesLength = 240;
    private const int LongestShortDelaySeconds = 8;
    private static readonly TimeSpan SeriesInterval = TimeSpan.FromSeconds(5);

    // The due times follow the store's clock, and this process has its own.
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(500);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentDictionary<string, TimeSpan> _due = new();
    private readonly ConcurrentDictionary<string, TimeSpan> _arrived = new();
    private Func<Task> _end = null!;

    private static IEnumerable<string> Series => Enumerable.Range(1, SeriesLength).Select(IdOf);

    public override async Task StartAsync()
    {
        for (var number = 1; number <= SeriesLength; number++)
        {
            Require.That(await TryScheduleAsync(number, number * SeriesInterval, Run.Stop), $"event {number} was not scheduled");
        }

        _end = Run.RunInBackground(async stop =>
        {
            for (var number = SeriesLength + 1; ; number++)
            {
                await TryScheduleAsync(number, TimeSpan.FromSeconds(1 + (number % LongestShortDelaySeconds)), stop);
                await Task.Delay(200, stop);
            }
        });
    }

    public override async Task<string> FinishAsync()
    {
        await _end();
        var upgraded = _clock.Elapsed;
        Require.That(Series.Any(id => _due[id] > upgraded), "no event waited through the whole upgrade");

        var horizon = upgraded + TimeSpan.FromSeconds(LongestShortDelaySeconds) + SeriesInterval;
        var owed = _due.Keys.Where(id => _due[id] <= horizon).ToList();
        await Run.PollAsync(() => owed.TrueForAll(_arrived.ContainsKey), "all scheduled events that are due have arrived");
        await Run.PollAsync(
            async () => await Batches.CountDelayedAsync(Run) == Series.Except(_arrived.Keys).Count(),
            "the store has exactly the scheduled events that have not arrived");

        var early = _due.Keys.Intersect(_arrived.Keys).Where(id => _arrived[id] < _due[id] - Tolerance).ToList();
        Require.That(early is [], $"{string.Join(' ', early.Take(5))} arrived early");
        return $"{owed.Count} scheduled events arrived, {Series.Intersect(owed).Count(id => _due[id] > upgraded)} of them after "
            + $"waiting through the whole upgrade, and {Series.Except(_arrived.Keys).Count()} still wait";
    }

    protected override bool Prepare()
    {
        Cluster.Silos.ForEach(silo => silo.Printed += Read);
        return true;
    }

    private static string IdOf(int number) => $"implicit/{Key}/{number}";

    private void Read(string line)
    {
        if (line.Split(' ') is ["delivered", var id])
        {
            _arrived.TryAdd(id, _clock.Elapsed);
        }
    }

    private async Task<bool> TryScheduleAsync(int number, TimeSpan delay, CancellationToken stop)
    {
        var due = _clock.Elapsed + delay;
        var address = Orders.AddressOf(Cluster.Silos[number % Cluster.Silos.Count], $"/schedule/{Key}/{number}?delay={delay}");
        if (await Orders.TryPostAsync(Http, address, stop) is null)
        {
            return false;
        }

        _due[IdOf(number)] = due;
        return true;
    }
}
