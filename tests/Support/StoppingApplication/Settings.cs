namespace Orleans.Doozer.StoppingApplication;

/// <summary>The command line. A silo also reads the section <c>Orleans:Doozer</c>.</summary>
internal sealed class Settings
{
    /// <summary>Gets or sets the hosted services in their order of registration, separated by spaces.</summary>
    public string Services { get; set; } = "";

    /// <summary>Gets or sets the prefix of the keys of this silo's grains.</summary>
    public string Name { get; set; } = "";

    /// <summary>Gets or sets the cluster of a client.</summary>
    public string Uri { get; set; } = "";

    /// <summary>Gets or sets how many grains a silo activates.</summary>
    public int Grains { get; set; }

    /// <summary>Gets or sets how many items the collector has when it stops.</summary>
    public int Items { get; set; }

    /// <summary>Gets or sets the host's shutdown timeout.</summary>
    public TimeSpan Timeout { get; set; }

    /// <summary>Gets or sets how long the program works after the signal, before it stops its host.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>Gets or sets how long the job and the sender need to finish their batches.</summary>
    public TimeSpan Work { get; set; }

    /// <summary>Gets or sets how long the collector needs to stop.</summary>
    public TimeSpan Collecting { get; set; }

    /// <summary>Gets or sets how long a grain works before it saves its state.</summary>
    public TimeSpan Deactivation { get; set; }

    /// <summary>Gets or sets whether the sender continues until the collector closes the queue.</summary>
    public bool SenderDrains { get; set; }
}
