using Orleans.Concurrency;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>Receives the heartbeats of several stores. Each node has one such grain.</summary>
[Alias("doozer.IHeartbeatGrain")]
internal interface IHeartbeatGrain : IGrainWithStringKey
{
    /// <summary>Returns a reply for each heartbeat, or null where the store did not accept it at once.</summary>
    [Alias("Heartbeats"), AlwaysInterleave, ResponseTimeout("00:00:02")]
    Task<HeartbeatReply?[]> Heartbeats(Envelope envelope, string[] stores, Heartbeat[] heartbeats);
}
