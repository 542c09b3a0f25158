namespace Orleans.Doozer;

/// <summary>Forwards to a transport that is chosen while the client first connects, before any call is sent.</summary>
internal sealed class SwitchingTransport(Func<IStoreTransport> current) : IStoreTransport
{
    public IStoreChannel this[int index] => current()[index];

    public IPinnedRoutes? PinnedRoutes => current().PinnedRoutes;

    public IReadOnlyList<IConnectedChannel>? Connections => current().Connections;

    public CallContext? CaptureContext() => current().CaptureContext();

    public IWatchChannel GetWatchChannel(string node) => current().GetWatchChannel(node);

    public Task ReconnectAsync() => current().ReconnectAsync();

    public void OnSilent() => current().OnSilent();
}
