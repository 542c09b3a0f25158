namespace Orleans.Doozer.ClientSimulation;

/// <summary>Ends leases and controls jobs, as the CLI and the web UI do.</summary>
internal sealed class Operator(World world, AppProcess process)
{
    public async Task EndLeaseAsync()
    {
        await process.SleepAsync(world.Seconds(0, 2), process.Stopping);
        if (world.Log.State.Walk(Glob.Parse("/ctl/lease/*")).ToArray() is not [_, ..] leases)
        {
            return;
        }

        var lease = world.Pick<DoozerEntry>(leases);
        world.Note($"an operator ends {lease.Path}");
        world.Count("ended leases");
        world.Locks.EndsLease(lease.Path);
        await process.Client.Transaction().Delete(lease.Path).CommitAsync();
    }

    public async Task ControlAsync(string job)
    {
        await process.SleepAsync(world.Seconds(0, 4), process.Stopping);
        var now = await process.Client.GetTimeAsync();
        if (await process.Client.GetAsync(JobFiles.StateOf(job)) is not { } file)
        {
            return;
        }

        var isRunning = (await process.Client.StatAsync(JobFiles.ClaimOf(job))).Exists;
        var state = JobState.Parse(file.Value.Span)!;
        var action = world.Pick("pause", "pause", "resume", "run", "cancel");
        var changed = action switch
        {
            "pause" => JobRules.Pause(state),
            "resume" => JobRules.Resume(state, isRunning),
            "run" => JobRules.RequestRun(state, now),
            _ => JobRules.RequestCancellation(state, "operator"),
        };
        if (changed is not null)
        {
            world.Note($"operator: {action} {job}");
            world.Count($"{action} commands");
            await process.Client.If(file.Path).IsAt(file.Revision).Set(TurnCheck.Command, action)
                .Set(file.Path, changed.Format()).CommitAsync();
        }
    }
}
