namespace Orleans.Doozer.Grains;

/// <summary>
/// The calls of <see cref="IWatchGrain"/> on a store grain. An Orleans client cannot choose a grain's gateway, so most calls to a
/// watch grain are forwarded. A store grain runs at its gateway, and forwards only the calls that name another node.
/// </summary>
/// <remarks>It is also a watch's only route while Orleans has pinned all watch grains to a gateway that hangs.</remarks>
[Alias("doozer.IStoreWatchGrain")]
internal interface IStoreWatchGrain : IGrainWithStringKey
{
    [Alias("Wait"), ResponseTimeout("00:00:08")]
    Task<WatchReply> Wait(string node, WatchRequest request, CancellationToken cancellationToken);

    [Alias("Change"), ResponseTimeout("00:00:08")]
    Task<WatchStreamChanged> Change(string node, WatchStreamChange change);

    [Alias("Follow"), ResponseTimeout("00:00:08")]
    Task<WatchStreamReply> Follow(string node, WatchStreamRequest request, CancellationToken cancellationToken);
}
