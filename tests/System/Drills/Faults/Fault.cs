namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>A fault, with the step that applies and repairs it. It names its victims in the <see cref="Round"/>.</summary>
internal sealed record Fault(string Name, Step ApplyAsync)
{
    /// <summary>Creates a fault of one member.</summary>
    public Fault(string name, Injection injection, MemberChoice target, Step? hold = null)
        : this(name, async run => await InjectAsync(run, hold ?? Hold.None, (injection, await target(run))))
    {
    }

    /// <summary>Applies injections at once, holds them, and repairs them.</summary>
    public static async Task InjectAsync(DrillRun run, Step hold, params (Injection Injection, Member Victim)[] injections)
    {
        run.Print($"  {string.Join(" and ", injections.Select(each => $"{each.Injection.Name} {each.Victim}"))}");
        run.Round.Victims.AddRange(injections.Select(each => each.Victim));
        await Task.WhenAll(injections.Select(each => each.Injection.ApplyAsync(run, each.Victim)));
        await hold(run);
        Array.ForEach(injections, each => each.Injection.Repair(run, each.Victim));
    }
}
