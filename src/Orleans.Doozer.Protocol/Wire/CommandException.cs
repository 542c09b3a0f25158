namespace Orleans.Doozer.Protocol.Wire;

/// <summary>An expected failure. Its message is a single line for the user.</summary>
internal class CommandException(string message) : Exception(message)
{
    /// <summary>
    /// Gets whether the cluster rejects this client or is another cluster, so that the client's locks are lost.
    /// </summary>
    internal bool IsFinal { get; init; }
}
