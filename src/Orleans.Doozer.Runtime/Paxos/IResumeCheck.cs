namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// A safety check that runs after a long pause, before the replica takes another step. A host whose cluster can be replaced by a
/// restore or a recovery must register one.
/// </summary>
internal interface IResumeCheck
{
    /// <summary>Asks the other nodes whether this node's cluster is still current. If it is not, the node stops.</summary>
    Task<bool> MayResumeAsync();
}
