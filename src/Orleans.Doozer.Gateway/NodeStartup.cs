using System.Diagnostics.CodeAnalysis;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Gateway;

/// <summary>
/// Lets a gateway listen before its node has stores. Until <see cref="Complete"/>, the gateway answers STATUS from this object
/// and refuses requests that need a store.
/// </summary>
/// <param name="status">Returns the status of the node while it has no stores.</param>
/// <param name="waitsFor">The initial value of <see cref="WaitReason"/>.</param>
[SuppressMessage("Design", "CA1001", Justification = "Connections may still hold the token; the source holds only memory.")]
internal sealed class NodeStartup(Func<NodeStatus> status, string waitsFor)
{
    private readonly CancellationTokenSource _completed = new();
    private volatile string _waitsFor = waitsFor;
    private volatile IStoreNodes? _stores;

    /// <summary>Gets the status of the node while it has no stores.</summary>
    public NodeStatus Status => status();

    /// <summary>Gets or sets what the node is waiting for.</summary>
    public string WaitReason
    {
        get => _waitsFor;
        set => _waitsFor = value;
    }

    /// <summary>Gets the node's stores, or null while it waits.</summary>
    public IStoreNodes? Stores => _stores;

    /// <summary>Gets a token that is canceled once <see cref="Stores"/> is set.</summary>
    public CancellationToken Completed => _completed.Token;

    /// <summary>Serves new connections from the stores, and closes the earlier ones so that their clients reconnect.</summary>
    public void Complete(IStoreNodes stores)
    {
        _stores = stores;
        _completed.Cancel();
    }

    /// <summary>Creates the error for a request that needs a store.</summary>
    public DoozerUnavailableException CreateUnavailableException() =>
        new($"node {Status.Node} cannot serve yet, use another node; it waits: {WaitReason}");
}
