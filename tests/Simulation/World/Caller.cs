using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>The call that a request or its reply belongs to.</summary>
/// <param name="Life">The incarnation that sent the request, and that alone receives the reply.</param>
/// <param name="Request">The request, or null if no node's flow control has counted it.</param>
/// <param name="DeadlineUs">The time at which the call times out, after which the transport drops the reply.</param>
internal sealed record Caller(int Life, Outgoing? Request = null, long DeadlineUs = long.MaxValue)
{
    /// <summary>Gets the caller of a forged or impossible message, which receives no reply.</summary>
    public static Caller None { get; } = new(Life: -1);
}
