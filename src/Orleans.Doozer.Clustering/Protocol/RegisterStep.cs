using System.Collections.Immutable;
using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>The next action that the host performs for a proposer or a reader.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record RegisterStep;

/// <summary>Wait for more replies.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WaitStep : RegisterStep
{
    /// <summary>Gets the shared instance.</summary>
    public static WaitStep Instance { get; } = new();
}

/// <summary>Send a request to each of the peers. Replies to earlier requests no longer matter.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SendStep(RegisterRequest Request, ImmutableArray<RegisterPeer> To) : RegisterStep;

/// <summary>Finished: <paramref name="State"/> is decided.</summary>
/// <param name="State">The decided value.</param>
/// <param name="Changed">Whether the value includes the requested change.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DoneStep(RegisterState State, bool Changed) : RegisterStep;

/// <summary>Another proposer preempted this attempt. Begin again after a random backoff.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LostStep(Ballot Promised) : RegisterStep;

/// <summary>This attempt cannot continue. A retry may or may not succeed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StuckStep(string Reason) : RegisterStep;

/// <summary>A read found that the acceptors disagree. Writing the value back unchanged settles which one is decided.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SettleStep : RegisterStep
{
    /// <summary>Gets the shared instance.</summary>
    public static SettleStep Instance { get; } = new();
}
