using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Compares the acknowledged with the delivered events of every process's <see cref="StreamLoad"/>.</summary>
internal sealed class StreamEvents : Workload
{
    private readonly HashSet<(string Stream, long Number)> _excused = [];

    public static bool IsOfClient(string stream) => stream.StartsWith(StreamLoad.Client, StringComparison.Ordinal);

    public override Task StartAsync() => CheckRoundAsync();

    /// <summary>Waits until every process publishes, and until all events that are acknowledged by then have arrived.</summary>
    public override async Task CheckRoundAsync()
    {
        await UntilPublishedAsync(count: 4);
        await UntilDeliveredAsync(ListOwed(), since: 0);
    }

    public override Task<string> FinishAsync()
    {
        var published = All(DrillEventKind.Published).Select(IdOf).ToHashSet();
        var delivered = All(DrillEventKind.Delivered).Select(IdOf).Where(published.Contains).ToList();
        var first = delivered.Distinct().ToList();
        foreach (var stream in first.GroupBy(id => id.Stream, id => id.Number))
        {
            Require.That(stream.SequenceEqual(stream.Order()), $"the first deliveries of {stream.Key} are out of order");
        }

        Require.That(first.Exists(id => IsOfClient(id.Stream)), "the Orleans client received no event");
        return Task.FromResult(
            $"{published.Count} events acknowledged, {_excused.Except(first).Count()} excused and not delivered, "
                + $"{delivered.Count - first.Count} repeated");
    }

    /// <summary>Makes the subscribers hang, and waits for a backlog.</summary>
    public Task HoldAsync()
    {
        Switch(StreamLoad.HoldFile, isOn: true);
        return UntilPublishedAsync(count: 20);
    }

    public void Release() => Switch(StreamLoad.HoldFile, isOn: false);

    public void Flood(bool isOn) => Switch(StreamLoad.FloodFile, isOn);

    /// <summary>Returns the acknowledged events that have not arrived, and to which no exception applies.</summary>
    public List<(string Stream, long Number)> ListOwed() =>
        [.. All(DrillEventKind.Published).Select(IdOf).Except(All(DrillEventKind.Delivered).Select(IdOf)).Except(_excused)];

    /// <summary>Excuses the events that a stopped client has not received, because its subscription ends with it.</summary>
    public void ExcuseStoppedClients() => _excused.UnionWith(ListOwed().Where(id => IsOfClient(id.Stream)));

    /// <summary>Excuses the events that a restore loses. The caller has seen all those of its backup arrive.</summary>
    public void ExcuseUndelivered() => _excused.UnionWith(ListOwed());

    public async Task UntilDeliveredAsync(List<(string Stream, long Number)> events, long since)
    {
        try
        {
            await Run.PollAsync(() => FindMissing().Count == 0, "all acknowledged events have arrived");
        }
        catch (TimeoutException)
        {
            var missing = FindMissing();
            throw new DrillFailure(
                $"{missing.Count} acknowledged events did not arrive, such as {string.Join(' ', missing.Take(5))}");
        }

        List<(string, long)> FindMissing() =>
            [.. events.Except(_excused).Except(All(DrillEventKind.Delivered).Where(each => each.Time >= since).Select(IdOf))];
    }

    protected override bool Prepare()
    {
        Cluster.All.ForEach(member => member.Plan = member.Plan with { Loads = member.Plan.Loads | Loads.Streams });
        return true;
    }

    private static (string Stream, long Number) IdOf(DrillEvent happened) => (happened.Path, happened.Numbers[0]);

    private IEnumerable<DrillEvent> All(DrillEventKind kind) =>
        Cluster.All.SelectMany(member => member.Events(kind)).OrderBy(happened => happened.Time);

    private Task<TimeSpan> UntilPublishedAsync(int count)
    {
        var since = Stopwatch.GetTimestamp();
        return Run.PollAsync(
            () => Cluster.All.TrueForAll(member => member.Events(DrillEventKind.Published, since).Count() >= count),
            "every process publishes");
    }

    private void Switch(string file, bool isOn)
    {
        var path = Path.Combine(Cluster.Root, file);
        if (isOn)
        {
            File.WriteAllText(path, "");
        }
        else
        {
            File.Delete(path);
        }
    }
}
