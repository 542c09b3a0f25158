namespace Orleans.Doozer.Clustering;

/// <summary>No majority of the register's acceptors answered in time. The change may have happened or may still; ask again.</summary>
public sealed class RegisterUnavailableException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>The node is set up in a way that cannot work; the message is a sentence for the operator.</summary>
public sealed class RegisterConfigurationException(string message) : Exception(message)
{
    /// <summary>Gets whether the node is fenced: another cluster has replaced its cluster.</summary>
    public bool IsReplaced => Decision?.Outcome == IdentityOutcome.Fence;

    /// <summary>Gets the identity decision that stopped the node, or null if the cause is something else.</summary>
    internal IdentityDecision? Decision { get; init; }
}
