using System.Net.Sockets;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer.Testing;

/// <summary>A connection to one node, which is opened again after it fails.</summary>
internal class NodeConnection(ServerAddress address, TimeSpan? timeout = null) : IDisposable
{
    private readonly TimeSpan _timeout = timeout ?? TimeSpan.FromSeconds(15);
    private WireConnection? _connection;

    public ServerAddress Address => address;

    /// <summary>Gets the store to use, or null for the default one.</summary>
    public string? Store { get; init; }

    /// <summary>Gets the credentials, or null if the node needs none.</summary>
    public ClusterIdentity? Identity { get; init; }

    /// <summary>Gets whether the last call had a connection, so that its request may have reached the node.</summary>
    protected bool HasConnected => _connection is not null;

    /// <summary>Returns the node's status report, or null if it did not respond.</summary>
    public async Task<StatusReport?> StatusAsync() =>
        await CallAsync(new Request { Verb = DoozerVerb.Status }) is { HasErrCode: false } response ? StatusReport.Parser.ParseFrom(response.Value) : null;

    public void Dispose()
    {
        _connection?.Dispose();
        GC.SuppressFinalize(this);
    }

    protected async Task<Response?> CallAsync(Request request)
    {
        using var timeout = new CancellationTokenSource(_timeout);
        try
        {
            if (_connection is not { IsOpen: true })
            {
                _connection?.Dispose();
                _connection = null;
                var uri = DoozerUri.Parse($"doozer:?ca={address}") with { Store = Store, Identity = Identity };
                _connection = await WireConnection.OpenAsync(uri, address, timeout.Token);
            }

            return await _connection.CallAsync(request, timeout.Token);
        }
        catch (Exception exception) when (exception is SocketException or ConnectionLostException or CommandException or OperationCanceledException)
        {
            return null;
        }
    }
}
