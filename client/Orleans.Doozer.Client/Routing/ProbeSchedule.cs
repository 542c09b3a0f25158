namespace Orleans.Doozer;

/// <summary>What a probe must find out. Each value includes the earlier ones.</summary>
internal enum ProbeDepth
{
    None,

    /// <summary>Which node the channel leads to.</summary>
    Route,

    /// <summary>Whether that node reaches a majority. This takes a linearizable read.</summary>
    Majority,
}

/// <summary>The requested and the running probe of one channel.</summary>
internal sealed class ProbeSchedule
{
    public ProbeDepth Requested { get; private set; }

    public ProbeDepth Running { get; private set; }

    /// <summary>Gets the timestamp at which the last probe started, or 0.</summary>
    public long StartedAt { get; private set; }

    public bool IsVerifying => Requested == ProbeDepth.Majority || Running == ProbeDepth.Majority;

    public void Request(ProbeDepth depth)
    {
        if (depth > Requested)
        {
            Requested = depth;
        }
    }

    public void Start(long now)
    {
        Request(ProbeDepth.Route);
        Running = Requested;
        Requested = ProbeDepth.None;
        StartedAt = now;
    }

    public void Complete() => Running = ProbeDepth.None;
}
