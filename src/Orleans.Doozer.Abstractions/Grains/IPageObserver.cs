using Orleans.Concurrency;

namespace Orleans.Doozer.Grains;

/// <summary>Receives the pages that a node pushes to an Orleans client while a request of its watch stream is pending.</summary>
[Alias("doozer.IPageObserver")]
internal interface IPageObserver : IGrainObserver
{
    /// <summary>
    /// Delivers a page. It may be lost, repeated or overtaken, which <see cref="WatchStreamReply.Pushed"/> reveals.
    /// </summary>
    /// <param name="request">The <see cref="WatchStreamRequest.Id"/> of the request.</param>
    /// <param name="page">The page.</param>
    [Alias("OnPage"), OneWay]
    Task OnPage(long request, WatchStreamReply page);
}
