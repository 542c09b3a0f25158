namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Reports each change of the file that the drill writes. After a failure, it starts a new watch.</summary>
internal sealed class WatchLoad(IDoozer doozer, Action<DrillEvent> report)
{
    public const string File = $"{Directory}/file";
    private const string Directory = "/drill/watched";

    /// <summary>Gets whether a <see cref="DirectorySubscriber"/> receives the changes instead of the client.</summary>
    public bool Subscribes { get; init; }

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            // An outage may fail the start of a watch, but not one that has begun.
            var failure = DrillEventKind.CallFailed;
            try
            {
                var grains = Subscribes ? await doozer.GetGrainFactoryAsync(stop) : null;
                var from = (await doozer.RevisionAsync(DoozerRead.Linearizable, stop)).Next;
                report(new(DrillEventKind.WatchBegan) { Numbers = [from.Value] });
                failure = DrillEventKind.WatchEnded;
                await (grains is null ? WatchAsync(from, stop) : SubscribeAsync(grains, from, stop));
                report(new(failure, Value: "the watch completed"));
            }
            catch (Exception) when (stop.IsCancellationRequested)
            {
                // The process or the drill is stopping.
                return;
            }
            catch (Exception exception)
            {
                var description = $"{exception.GetType().Name}: {exception.Message}";
                report(new(failure, Value: description) { Error = (exception as DoozerException)?.Code });
            }

            await Task.Delay(CallLoad.Pause, CancellationToken.None);
        }
    }

    private async Task WatchAsync(Revision from, CancellationToken stop)
    {
        await foreach (var change in doozer.WatchAsync($"{Directory}/*", from, stop))
        {
            Report(change);
        }
    }

    private Task SubscribeAsync(IGrainFactory grains, Revision from, CancellationToken stop) =>
        new DirectorySubscriber(grains, Directory, from).RunAsync(
            changes =>
            {
                changes.ToList().ForEach(Report);
                return Task.CompletedTask;
            },
            stop);

    private void Report(DoozerEvent change) =>
        report(new(DrillEventKind.Watched, change.Path, change.Text) { Numbers = [change.Revision.Value] });
}
