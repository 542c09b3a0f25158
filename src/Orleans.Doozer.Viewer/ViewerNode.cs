using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Viewer;

/// <summary>
/// The node that the web UI shows. It outlives the silo: while doozerd restarts its silo in-process, the web UI reports why
/// the node is not serving.
/// </summary>
public sealed class ViewerNode : IDisposable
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
    private volatile ViewerState _state = new(Starting, "the node is starting", null);

    internal ViewerState State => _state;

    /// <summary>Marks the node as serving a store.</summary>
    /// <param name="silo">The silo's services, including those that <c>AddDoozer()</c> registers.</param>
    /// <param name="store">The store to show.</param>
    /// <exception cref="DoozerException">There is no such store.</exception>
    public void Serve(IServiceProvider silo, string store = "default")
    {
        ArgumentNullException.ThrowIfNull(silo);
        Change(new(ServingState, null, new ServingNode(
            silo.GetRequiredService<IStoreNodes>().Get(store),
            silo.GetRequiredService<IStoreInspectors>().Inspect(store),
            silo.GetRequiredService<DoozerMetrics>(),
            silo.GetRequiredService<IOptions<DoozerOptions>>().Value)));
    }

    /// <summary>Marks the node as <see cref="Starting"/>, <see cref="Restarting"/> or <see cref="Stopped"/>, with a
    /// one-sentence reason. Open pages are notified and wait.</summary>
    public void Pause(string state, string reason) => Change(new(state, reason, null));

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

    /// <summary>Returns the serving node.</summary>
    /// <exception cref="ViewerException">The node is not serving or has no data yet.</exception>
    internal ServingNode Require()
    {
        var state = _state;
        if (state.Serving is not { } serving)
        {
            throw ViewerException.Unavailable($"the node is not ready: {state.Reason}");
        }

        return serving.Store.HasJoined ? serving : throw ViewerException.Unavailable(
            $"node {serving.Store.Self} has no data yet: it is looking for a node to copy it from");
    }

    private void Change(ViewerState state)
    {
        ServingNode? previous;
        lock (_lock)
        {
            previous = _state.Serving;
            _state = state;
        }

        previous?.Stop();
    }
}

/// <summary>The node's lifecycle state.</summary>
internal sealed record ViewerState(string Name, string? Reason, ServingNode? Serving);

/// <summary>The services of a node that is serving.</summary>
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
