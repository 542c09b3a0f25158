using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer;

/// <summary>
/// The node that the web UI shows. It outlives the silo: while doozerd restarts its silo in-process, the web UI reports why
/// the node is not serving.
/// </summary>
internal sealed class ViewerNode : IDisposable
{
    /// <summary>The node has not started serving yet.</summary>
    public const string Starting = "starting";

    /// <summary>The node is serving.</summary>
    public const string ServingState = "serving";

    /// <summary>The node is restarting and will serve again.</summary>
    public const string Restarting = "restarting";

    /// <summary>The node has stopped permanently.</summary>
    public const string Stopped = "stopped";

    private readonly Lock _lock = new();
    private volatile ViewerState _state = new(Starting, "the node is starting", []);

    internal ViewerState State => _state;

    /// <summary>Gets or sets the URL at which the web UI listens, once it does. The other nodes link to it.</summary>
    internal string? WebUrl { get; set; }

    /// <summary>Marks the node as serving a store.</summary>
    /// <param name="silo">The silo's services, including those that <c>AddDoozer()</c> registers.</param>
    /// <param name="store">The store to show.</param>
    /// <exception cref="DoozerException">There is no such store.</exception>
    public void Serve(IServiceProvider silo, string store = "default")
    {
        ArgumentNullException.ThrowIfNull(silo);
        ServeStores(silo, [store]);
    }

    /// <summary>Marks the node as <see cref="Starting"/>, <see cref="Restarting"/> or <see cref="Stopped"/>, with a
    /// one-sentence reason. Open pages are notified and wait.</summary>
    public void Pause(string state, string reason) => Change(new(state, reason, []));

    /// <summary>Updates the reason why the node is not serving.</summary>
    public void Explain(string reason)
    {
        lock (_lock)
        {
            _state = _state.Serving is null ? _state with { Reason = reason } : _state;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Pause(Stopped, "the node has stopped");

    /// <summary>Marks the node as serving several stores. The first one serves the requests that name none.</summary>
    internal void ServeStores(IServiceProvider silo, IEnumerable<string> stores)
    {
        var serving = stores.Select(store => new ServingNode(
            silo.GetRequiredService<IStoreNodes>().Get(store),
            silo.GetRequiredService<IStoreInspectors>().Inspect(store),
            silo.GetRequiredService<DoozerMetrics>(),
            silo.GetRequiredService<IOptions<DoozerOptions>>().Value));
        Change(new(ServingState, null, [.. serving]));
    }

    /// <summary>Starts to refresh the health of each store, and does not wait for the other nodes to answer.</summary>
    internal void PollHealth()
    {
        foreach (var store in _state.Stores)
        {
            _ = store.Health.PollAsync();
        }
    }

    /// <summary>Returns the store of a request.</summary>
    /// <exception cref="ViewerException">The node is not serving, lacks the store or has no data yet.</exception>
    internal ServingNode Require(HttpContext context)
    {
        var serving = RequireServing(context);
        return serving.Store.HasJoined ? serving : throw ViewerException.Unavailable(
            $"node {serving.Store.Self} has no data yet: it is looking for a node to copy it from");
    }

    /// <summary>Returns the store of a request, even if it has no data yet.</summary>
    /// <exception cref="ViewerException">The node is not serving or lacks the store.</exception>
    internal ServingNode RequireServing(HttpContext context)
    {
        var state = _state;
        if (state.Serving is null)
        {
            throw ViewerException.Unavailable($"the node is not ready: {state.Reason}");
        }

        return state.Find(StorePrefix.Of(context))
            ?? throw ViewerException.NotFound($"this node has no such store; it has: {string.Join(", ", state.StoreNames)}");
    }

    private void Change(ViewerState state)
    {
        ViewerState previous;
        lock (_lock)
        {
            previous = _state;
            _state = state;
        }

        foreach (var store in previous.Stores)
        {
            store.Stop();
        }
    }
}

/// <summary>The node's lifecycle state. It has no stores unless the node is serving.</summary>
internal sealed record ViewerState(string Name, string? Reason, IReadOnlyList<ServingNode> Stores)
{
    /// <summary>Gets the store for requests that name none, which also holds the access tokens.</summary>
    public ServingNode? Serving => Stores.Count > 0 ? Stores[0] : null;

    public IEnumerable<string> StoreNames => Stores.Select(serving => serving.Store.Store);

    public ServingNode? Find(string? store) =>
        store is null ? Serving : Stores.FirstOrDefault(serving => serving.Store.Store == store);
}

/// <summary>The services of one store on a node that is serving.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Pages may still hold the token; without a timer it holds only memory.")]
internal sealed class ServingNode(IStoreNode store, IStoreInspector inspector, DoozerMetrics metrics, DoozerOptions options)
{
    private readonly CancellationTokenSource _stopped = new();

    public IStoreNode Store => store;

    public IStoreInspector Inspector => inspector;

    public ClusterHealthMonitor Health => inspector.Health;

    public DoozerMetrics Metrics => metrics;

    public DoozerOptions Options => options;

    /// <summary>Gets a token that is canceled when the node stops serving.</summary>
    public CancellationToken Stopped => _stopped.Token;

    public void Stop() => _ = _stopped.CancelAsync();
}
