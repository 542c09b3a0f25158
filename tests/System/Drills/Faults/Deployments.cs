namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The faults of <c>silos</c>. Each continues as soon as a silo accepts <see cref="Orders"/>.</summary>
internal sealed class Deployments(Orders orders)
{
    private const int ReleasedBasePort = 7000;

    // This mimics a rolling deployment that continues once the previous silo responds.
    private static readonly Step Pause = Hold.For(5);
    private static readonly Step UntilVotesAreSpread = Hold.For(10);

    public async Task StartAsync(DrillRun run)
    {
        await LaunchAsync(run, run.Cluster.Silos);
        await UntilVotesAreSpread(run);
    }

    /// <summary>Starts a release's sample application, whose ports are fixed.</summary>
    public Step StartRelease(string program) => run =>
    {
        foreach (var (number, silo) in Enumerable.Range(1, run.Cluster.Storage.Count).Zip(run.Cluster.Storage))
        {
            silo.Program = program;
            silo.Arguments = ["--silo", $"{number}", "--base-port", $"{ReleasedBasePort}"];
            silo.Plan = silo.Plan with { Port = ReleasedBasePort + 300 + number, HttpPort = ReleasedBasePort + 200 + number };
        }

        return StartAsync(run);
    };

    public Fault LoseDisk(int index) => new($"silo {index + 1} loses its disk", async run =>
    {
        var silo = run.Cluster.Storage[index];
        await silo.KillAsync();
        silo.Wipe();
        await LaunchAsync(run, [silo]);
        if (silo.Plan.IsInMemory)
        {
            await UntilVotesAreSpread(run);
        }
    });

    public Fault RestartAll(bool isKilled) => new($"{(isKilled ? "kill" : "stop")} and start all silos", async run =>
    {
        foreach (var role in (Role[])[Role.Routing, Role.Storage])
        {
            await Task.WhenAll(run.Cluster.Of(role).Select(silo => isKilled ? silo.KillAsync() : silo.StopAsync(Orders.Limit)));
        }

        await LaunchAsync(run, run.Cluster.Silos);
        await Pause(run);
    });

    /// <summary>Restarts one silo after another, and changes each while it is stopped.</summary>
    public Fault Deploy(string name, Action<Member>? change = null) => new(name, async run =>
    {
        foreach (var silo in run.Shuffle(run.Cluster.Silos))
        {
            await silo.StopAsync(Orders.Limit);
            change?.Invoke(silo);
            await LaunchAsync(run, [silo]);
            await Pause(run);
        }
    });

    public Fault DeployCompression(bool isOn) => new($"deploy CompressState={isOn}", async run =>
    {
        await Deploy("", silo => silo.Variables["Orleans__Doozer__CompressState"] = $"{isOn}").ApplyAsync(run);
        await orders.CheckRoundAsync();
        var state = await run.Cluster.RunCliAsync(["grain", "shop/books"]);
        Require.That(state.Contains("(compressed)", StringComparison.Ordinal) == isOn, $"the encoding is wrong: {state}");
    });

    private async Task LaunchAsync(DrillRun run, List<Member> silos)
    {
        var order = run.Shuffle(silos);
        foreach (var silo in order)
        {
            silo.Start();
            await Hold.UpTo(1)(run);
        }

        foreach (var silo in order)
        {
            await run.UntilAsync(() => orders.TryOrderAsync(silo, run.Stop), $"{silo} accepts orders", Orders.Limit);
        }
    }
}
