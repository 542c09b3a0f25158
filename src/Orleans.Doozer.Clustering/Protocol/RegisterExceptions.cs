using System.ComponentModel;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering;

/// <summary>Reports that no majority of the acceptors answered in time. The change may still take effect; retry.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RegisterUnavailableException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>Reports an invalid node configuration. The message is written for the operator.</summary>
public sealed class RegisterConfigurationException(string message) : Exception(message)
{
    /// <summary>Gets whether the node is fenced: another cluster has replaced its cluster.</summary>
    public bool IsReplaced => Decision?.Outcome == IdentityOutcome.Fence;

    /// <summary>Gets the identity decision that stopped the node, or null if the cause is something else.</summary>
    internal IdentityDecision? Decision { get; init; }
}
