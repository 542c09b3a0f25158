namespace Orleans.Doozer;

/// <summary>Forwards to a transport that is chosen while the client first connects, before any call is sent.</summary>
internal sealed class SwitchingTransport(Func<IStoreTransport> current) : IStoreTransport
{
    public IStoreChannel this[int index] => current()[index];

    public IPinnedRoutes? PinnedRoutes => current().PinnedRoutes;

    public CallContext? CaptureContext() => current().CaptureContext();

    public IWatchChannel GetWatchChannel(string node) => current().GetWatchChannel(node);

    public bool HasReceivedSince(int index, long timestamp) => current().HasReceivedSince(index, timestamp);

    public bool HasLargeTransfer(int index) => current().HasLargeTransfer(index);

    public Task ReconnectAsync() => current().ReconnectAsync();

    public void OnSilent() => current().OnSilent();
}
