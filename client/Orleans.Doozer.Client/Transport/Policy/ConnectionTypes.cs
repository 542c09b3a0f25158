namespace Orleans.Doozer;

/// <summary>Configures a <see cref="ConnectionPolicy"/>.</summary>
/// <param name="IsOnDemand">Whether to open one connection on request, instead of keeping one to each node.</param>
/// <param name="ClusterName">The required name of the cluster, or null for any.</param>
internal sealed record ConnectionSettings(bool IsOnDemand, string? ClusterName = null)
{
    /// <summary>Gets whether to use the other members that a node lists.</summary>
    public bool Discovers { get; init; } = true;

    /// <summary>Gets the wait for other nodes after the first answer. An unreachable node must not delay startup.</summary>
    public TimeSpan SurveyTime { get; init; } = TimeSpan.FromMilliseconds(300);
}

/// <summary>Why a client does not use an address.</summary>
internal enum FailureKind
{
    Unreachable,

    /// <summary>A node answers but cannot serve yet, so the address is correct.</summary>
    NotReady,

    /// <summary>The node is at its connection limit. Frequent retries would cost it more than serving.</summary>
    Full,

    /// <summary>The node is in another cluster. The client's own cluster may still answer at other addresses.</summary>
    OtherCluster,

    /// <summary>Retries cannot succeed until an operator changes something, such as the credentials.</summary>
    Rejected,
}

/// <summary>A failed attempt to use an address. It has a <paramref name="Node"/> if the node's cluster is the reason.</summary>
internal sealed record DialFailure(FailureKind Kind, string Reason, Exception? Cause = null, NodeInfo? Node = null)
{
    /// <summary>Gets the address, as the user specified it.</summary>
    public string Name { get; init; } = "";

    public override string ToString() => Node is null ? $"{Name}: {Reason}" : Reason;
}

/// <summary>The progress of the connection to an address.</summary>
internal enum EndpointState
{
    Idle,
    Dialing,

    /// <summary>The node has answered, but calls may not use it until its cluster is accepted.</summary>
    Held,
    Used,
}

/// <summary>An address, and the policy's knowledge of it. A seed was specified by the user; a node listed the others.</summary>
internal sealed class NodeEndpoint(string address, string name, bool isSeed = true)
{
    public string Address => address;

    public string Name => name;

    public bool IsSeed => isSeed;

    public EndpointState State { get; set; }

    /// <summary>Gets or sets the latest answer.</summary>
    public NodeInfo Node { get; set; } = new("", "", "", null, []);

    /// <summary>Gets or sets the last attempt's failure. It is null while the address may still lead to a usable node.</summary>
    public DialFailure? Failure { get; set; }

    /// <summary>Gets or sets how many attempts in a row gave no lasting connection.</summary>
    public int Failures { get; set; }

    /// <summary>Gets or sets the other cluster that was last logged for this address.</summary>
    public string? LoggedCluster { get; set; }
}

/// <summary>An action that a <see cref="ConnectionPolicy"/> requires of its host.</summary>
internal abstract record ConnectionAction
{
    /// <summary>Connect after a delay, and report the node's answer or the failure.</summary>
    public sealed record Dial(NodeEndpoint Endpoint, TimeSpan Delay, bool NeedsRevision) : ConnectionAction;

    /// <summary>Close the connection or cancel the attempt, and report nothing more about it.</summary>
    public sealed record Close(NodeEndpoint Endpoint) : ConnectionAction;

    /// <summary>Let calls use the connection.</summary>
    public sealed record Use(NodeEndpoint Endpoint) : ConnectionAction;

    /// <summary>Start the timer, replacing an earlier one.</summary>
    public sealed record SetTimer(TimeSpan Delay) : ConnectionAction;

    /// <summary>Log that an address leads to another cluster, which the client either ignores or uses from now on.</summary>
    public sealed record Log(string Message, bool IsIgnored) : ConnectionAction;
}

/// <summary>Reports that calls can proceed, or why they cannot. With a <paramref name="Refusal"/>, they fail at once.</summary>
internal sealed record ConnectionStatus(bool IsConnected, IReadOnlyList<DialFailure> Failures, DialFailure? Refusal = null)
    : ConnectionAction
{
    /// <summary>Gets whether some address has a node that is starting or has no majority.</summary>
    public bool HasWaitingNode => Failures.Any(failure => failure.Kind is FailureKind.NotReady or FailureKind.Full);

    public override string ToString() => Refusal?.Node is null ? string.Join("; ", Failures) : Refusal.Reason;
}
