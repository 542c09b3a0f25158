namespace Orleans.Doozer.ClientSimulation;

/// <summary>Writes a few files and watches them with overlapping patterns, from current, old and compacted revisions.</summary>
internal sealed class WatchUser(World world, AppProcess process)
{
    public static readonly string[] Globs = ["/data/*", "/data/**", "/data/x", "/data/a/**", "/data/a/b/c/x", "/d*/a/x"];

    public async Task WriteAsync()
    {
        var transaction = process.Client.Transaction();
        for (var writes = world.Random.Next(1, 4); writes > 0; writes--)
        {
            var path = world.Pick("/data/x", "/data/y", "/data/a/x", "/data/a/b/c/x");
            transaction = world.Chance(0.8) ? transaction.Set(path, new byte[1]) : transaction.Delete(path);
        }

        await transaction.CommitAsync(process.Stopping);
    }

    /// <summary>Watches for the life of the process.</summary>
    public Task FollowAsync(string glob) => WatchAsync(glob, back: 0, Timeout.InfiniteTimeSpan);

    /// <summary>Follows the state of some files for the life of the process, sometimes slowly.</summary>
    public async Task FollowStatesAsync(string glob)
    {
        try
        {
            await foreach (var state in process.Client.FollowAsync(glob, process.Stopping))
            {
                world.States.Received(process.Machine, glob, state);
                if (world.Chance(0.05))
                {
                    await process.SleepAsync(world.Seconds(0, 3), process.Stopping);
                }
            }
        }
        finally
        {
            world.States.Close(process.Machine, glob);
        }
    }

    /// <summary>Starts a few short watches in quick succession.</summary>
    public Task WatchBrieflyAsync() => Task.WhenAll(Enumerable.Range(0, world.Random.Next(1, 4)).Select(async _ =>
    {
        await process.SleepAsync(world.Seconds(0, world.Pick(0.005, 0.1)), process.Stopping);
        await WatchAsync(world.Pick<string>(Globs), world.Random.Next(world.Pick(1, 8, 50)), world.Seconds(0.01, 3));
    }));

    private async Task WatchAsync(string glob, int back, TimeSpan time)
    {
        var from = new Revision(Math.Max(1, world.Log.State.Revision.Next.Value - back));
        var watch = world.Watches.Open(process.Machine, glob, from);
        using var timeout = new CancellationTokenSource(time, process.Machine);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, process.Stopping);
        try
        {
            await foreach (var change in process.Client.WatchAsync(watch.Glob.Pattern, from, end.Token))
            {
                world.Watches.Received(watch, change);
                if (world.Chance(0.05))
                {
                    await process.SleepAsync(world.Seconds(0, 3), end.Token);
                }
            }
        }
        catch (DoozerTooLateException)
        {
            world.Watches.Refused(watch);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // This exception is the normal completion of a watch.
        }
        catch (DoozerException exception)
        {
            world.Watches.Fail($"{watch} failed with {exception}");
        }

        world.Watches.Close(watch);
    }
}
