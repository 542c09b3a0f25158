using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// The simulated network. It delays, drops, duplicates and reorders messages, and cuts or congests one-way links.
/// </summary>
internal sealed class Network(World world, DeterministicRandom random)
{
    private readonly SortedSet<(int From, int To)> _cuts = [];
    private readonly SortedDictionary<(int From, int To), long> _clogs = [];

    /// <summary>Gets or sets whether the network is fast and free of faults.</summary>
    public bool Calm { get; private set; }

    /// <summary>Gets the connections, which replace the random faults in a run with limited resources.</summary>
    public Links Links { get; } = new(world);

    public void Cut(int from, int to) => _cuts.Add((from, to));

    public void Clog(int from, int to, long us) => _clogs[(from, to)] = us;

    public void Heal()
    {
        _cuts.Clear();
        _clogs.Clear();
    }

    public void BeCalm()
    {
        Heal();
        Links.RestoreAll();
        Calm = true;
    }

    public bool IsCut(int from, int to) => _cuts.Contains((from, to));

    /// <summary>Sends a message. <paramref name="arrive"/> runs zero, one or two times, after a delay.</summary>
    public void Send(int from, int to, Message message, Action arrive)
    {
        world.Trace.Add("send", from, to, message);
        if (world.Options.HasLimitedResources)
        {
            Links.Send(from, to, Links.PayloadOf(message), arrive);
            return;
        }

        if (IsCut(from, to) || (!Calm && random.Chance(world.Options.LossPermille)))
        {
            return;
        }

        var copies = !Calm && random.Chance(world.Options.DuplicatePermille) ? 2 : 1;
        for (var i = 0; i < copies; i++)
        {
            world.Queue.After(Delay(from, to), arrive);
        }
    }

    public long Delay(int from, int to)
    {
        var options = world.Options;

        // Most messages are fast and some are slow, which reorders them.
        var most = random.Chance(800) ? options.DelayMinUs + ((options.DelayMaxUs - options.DelayMinUs) / 8) : options.DelayMaxUs;
        var delay = random.Between(options.DelayMinUs, most);
        return _clogs.TryGetValue((from, to), out var clog) ? delay + random.Between(clog / 2, clog) : delay;
    }
}
