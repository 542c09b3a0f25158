using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Silo.Boot;

/// <summary>A file of the boot cluster.</summary>
/// <param name="Text">The content.</param>
/// <param name="Revision">The revision, for a compare-and-set; 0 if the file is missing.</param>
internal readonly record struct BootFile(string Text, long Revision)
{
    public bool Exists => Revision > 0;
}

/// <summary>The boot cluster gave no usable response. A retry may succeed.</summary>
internal sealed class BootUnavailableException(string message) : IOException(message);

/// <summary>
/// A minimal client for the boot cluster. It uses the original Doozer protocol, so any Doozer server can be a boot cluster. A
/// write whose response was lost may have been applied, so the caller must read again before it continues. Not thread-safe.
/// </summary>
internal sealed class BootStore(DoozerUri uri) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private WireConnection? _connection;
    private int _nextAddress;

    public async Task<BootFile> ReadAsync(string path, CancellationToken cancellationToken)
    {
        var response = EnsureSuccess(await CallAsync(new Request { Verb = DoozerVerb.Get, Path = path }, cancellationToken));
        return new BootFile(response.Value.ToStringUtf8(), response.Rev);
    }

    /// <summary>Reads the files of a directory, keyed by name. A missing directory is empty.</summary>
    public async Task<IReadOnlyDictionary<string, BootFile>> ListAsync(string directory, CancellationToken cancellationToken)
    {
        var revision = EnsureSuccess(await CallAsync(new Request { Verb = DoozerVerb.Revision }, cancellationToken)).Rev;
        var files = new Dictionary<string, BootFile>(StringComparer.Ordinal);
        while (true)
        {
            var request = new Request { Verb = DoozerVerb.GetDirectory, Path = directory, Rev = revision, Offset = files.Count };
            var entry = await CallAsync(request, cancellationToken);
            if (entry.HasErrCode && entry.ErrCode is ServerError.Range or ServerError.NoEntry)
            {
                return files;
            }

            var name = EnsureSuccess(entry).Path;
            var get = new Request { Verb = DoozerVerb.Get, Path = $"{directory}/{name}", Rev = revision };
            var file = EnsureSuccess(await CallAsync(get, cancellationToken));
            files[name] = new BootFile(file.Value.ToStringUtf8(), file.Rev);
        }
    }

    /// <summary>Sets a file if it still has the expected revision, and returns whether it did.</summary>
    public Task<bool> TrySetAsync(string path, string text, long expected, CancellationToken cancellationToken) => TryChangeAsync(
        new Request { Verb = DoozerVerb.Set, Path = path, Rev = expected, Value = ByteString.CopyFrom(text, Encoding.UTF8) },
        cancellationToken);

    /// <summary>Deletes a file if it still has the expected revision, and returns whether it did.</summary>
    public Task<bool> TryDeleteAsync(string path, long expected, CancellationToken cancellationToken) =>
        TryChangeAsync(new Request { Verb = DoozerVerb.Delete, Path = path, Rev = expected }, cancellationToken);

    public void Dispose() => Disconnect();

    private async Task<bool> TryChangeAsync(Request request, CancellationToken cancellationToken)
    {
        var response = await CallAsync(request, cancellationToken);
        if (response.HasErrCode && response.ErrCode == ServerError.RevisionMismatch)
        {
            return false;
        }

        EnsureSuccess(response);
        return true;
    }

    private Response EnsureSuccess(Response response)
    {
        if (!response.HasErrCode)
        {
            return response;
        }

        // The next call tries another server, because this one may be unable to write or have lost its majority.
        var server = _connection?.Address;
        Disconnect();
        throw new BootUnavailableException(
            $"{server} answers {ServerError.Name(response.ErrCode)} {response.ErrDetail}".TrimEnd());
    }

    private async Task<Response> CallAsync(Request request, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(Timeout);
        var address = _connection is { IsOpen: true } open ? open.Address : uri.Addresses[_nextAddress++ % uri.Addresses.Count];
        try
        {
            if (_connection is not { IsOpen: true })
            {
                Disconnect();
                _connection = await WireConnection.OpenAsync(uri, address, timeout.Token);
            }

            return await _connection.CallAsync(request, timeout.Token);
        }
        catch (Exception exception) when (exception is SocketException or ConnectionLostException or CommandException
            || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            Disconnect();
            throw new BootUnavailableException(exception switch
            {
                SocketException socket => $"{address}: {ConnectFailure.Describe(socket)}",
                OperationCanceledException => $"{address}: no answer within {Timeout.TotalSeconds:0} s",
                _ => exception.Message,
            });
        }
    }

    private void Disconnect() => Interlocked.Exchange(ref _connection, null)?.Dispose();
}
