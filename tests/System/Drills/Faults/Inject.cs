namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Something that can be done to one member, and its repair, which does not wait for the recovery.</summary>
internal sealed record Injection(string Name, Func<DrillRun, Member, Task> ApplyAsync, Action<DrillRun, Member> Repair)
{
    public static Injection Of(string name, Action<DrillRun, Member> apply, Action<DrillRun, Member> repair) => new(
        name,
        (run, victim) =>
        {
            apply(run, victim);
            return Task.CompletedTask;
        },
        repair);
}

/// <summary>The injections. Those of the network need <see cref="Setup.HasNetwork"/>.</summary>
internal static class Inject
{
    public static Injection Kill { get; } = new("kill", (_, victim) => victim.KillAsync(), (_, victim) => victim.Start());

    public static Injection Stop { get; } = Kill with { Name = "stop", ApplyAsync = (_, victim) => StopAsync(victim) };

    public static Injection Wipe { get; } = new("wipe", Kill.ApplyAsync, (_, victim) =>
    {
        victim.Wipe();
        victim.Start();
    });

    public static Injection Pause { get; } =
        Injection.Of("pause", (_, victim) => victim.Process.Signal("STOP"), (_, victim) => victim.Process.Signal("CONT"));

    /// <summary>Gets the injection that blocks the writes of a node that <see cref="HungDisks"/> has prepared.</summary>
    public static Injection HangDisk { get; } = Injection.Of(
        "hang the disk of",
        (_, victim) => File.WriteAllText(HungDisks.MarkerOf(victim), ""),
        (_, victim) => File.Delete(HungDisks.MarkerOf(victim)));

    /// <summary>Gets the injection that limits the traffic to a member to a few Mbit/s.</summary>
    public static Injection Throttle { get; } = Injection.Of(
        "throttle",
        (run, victim) => run.Cluster.Network.Throttle(run.Cluster.All.IndexOf(victim), run.Pick([4, 8, 16, 32])),
        (run, victim) => run.Cluster.Network.Unthrottle(run.Cluster.All.IndexOf(victim)));

    public static Injection Isolate { get; } = Cut("isolate", (run, victim) => run.Cluster.Around(victim));

    public static Injection Deafen { get; } = Cut("drop the packets to", (run, victim) => run.Cluster.Into(victim));

    public static Injection Mute { get; } = Cut("drop the packets from", (run, victim) => run.Cluster.OutOf(victim));

    /// <summary>Gets the injection that cuts the link to a storage node that is no victim.</summary>
    public static Injection CutLink { get; } = Cut(
        "cut a link of",
        (run, victim) => run.Cluster.Between([victim], [run.Pick(run.Cluster.Storage.Except(run.Round.Victims))]));

    /// <summary>Stops a member, which must exit with 0.</summary>
    public static async Task StopAsync(Member member)
    {
        var code = await member.StopAsync();
        Require.That(code == 0, $"{member} exited with {code} after SIGTERM");
    }

    private static Injection Cut(string name, Func<DrillRun, Member, IEnumerable<(int, int)>> links) =>
        Injection.Of(name, (run, victim) => run.Cluster.Network.Cut(links(run, victim)), (run, _) => run.Cluster.Network.Heal());
}
