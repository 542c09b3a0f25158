using Orleans.Concurrency;

namespace Orleans.Doozer.Grains;

/// <summary>Receives the pages that a node pushes to an Orleans client while a request of its watch stream is pending.</summary>
[Alias("doozer.IPageObserver")]
internal interface IPageObserver : IGrainObserver
{
    /// <summary>Delivers a page. It may be lost or overtaken, which <see cref="WatchStreamReply.Pushed"/> reveals.</summary>
    [Alias("OnPage"), OneWay]
    Task OnPage(Guid stream, WatchStreamReply page);
}
