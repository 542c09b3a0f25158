namespace Orleans.Doozer.ClientSimulation;

/// <summary>Loses, repeats and delays the pages that nodes push over Orleans, in addition to the network's faults.</summary>
internal sealed class PageFaults(World world)
{
    private readonly HashSet<Fault> _occurred = [];

    private enum Fault
    {
        Lost,
        Repeated,
        Overtaken,
        Late,
    }

    /// <summary>The probability that a page has a fault.</summary>
    public double Probability { get; set; }

    public bool HaveAllOccurred => _occurred.SetEquals(Enum.GetValues<Fault>());

    /// <summary>Returns the additional delay of each copy of a page that is sent to a client.</summary>
    public TimeSpan[] DrawDelays(Machine client)
    {
        if (!world.Chance(Probability))
        {
            return [TimeSpan.Zero];
        }

        // A missing page makes its client poll for minutes, so those faults are the rarer ones.
        var fault = world.Chance(0.15) ? world.Pick(Fault.Lost, Fault.Late) : world.Pick(Fault.Repeated, Fault.Overtaken);
        _occurred.Add(fault);
        world.Count($"{fault} pages".ToLowerInvariant());
        world.Note($"a page for {client.Name}: {fault}");
        var gap = OrderedPages.GapTimeout.TotalSeconds;
        return fault switch
        {
            Fault.Lost => [],
            Fault.Repeated => [TimeSpan.Zero, world.Seconds(0, world.Pick(0.01, gap))],
            Fault.Overtaken => [world.Seconds(0.02, gap / 5)],
            _ => [world.Seconds(gap, 2 * gap)],
        };
    }
}
