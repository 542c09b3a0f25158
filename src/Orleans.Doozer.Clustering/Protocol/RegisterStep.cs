using System.Collections.Immutable;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>The next action that the host performs for a proposer or a reader.</summary>
public abstract record RegisterStep;

/// <summary>Wait for more replies.</summary>
public sealed record WaitStep : RegisterStep
{
    /// <summary>Gets the shared instance.</summary>
    public static WaitStep Instance { get; } = new();
}

/// <summary>Send a request to each of the peers. Replies to earlier requests no longer matter.</summary>
public sealed record SendStep(RegisterRequest Request, ImmutableArray<RegisterPeer> To) : RegisterStep;

/// <summary>Finished: <paramref name="State"/> is decided.</summary>
/// <param name="State">The decided value.</param>
/// <param name="Changed">Whether the value includes the requested change.</param>
public sealed record DoneStep(RegisterState State, bool Changed) : RegisterStep;

/// <summary>Another proposer preempted this attempt. Begin again after a random backoff.</summary>
public sealed record LostStep(Ballot Promised) : RegisterStep;

/// <summary>This attempt cannot continue. A retry may or may not succeed.</summary>
public sealed record StuckStep(string Reason) : RegisterStep;

/// <summary>A read found that the acceptors disagree. Writing the value back unchanged settles which one is decided.</summary>
public sealed record SettleStep : RegisterStep
{
    /// <summary>Gets the shared instance.</summary>
    public static SettleStep Instance { get; } = new();
}
