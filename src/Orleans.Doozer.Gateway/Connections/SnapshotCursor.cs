using System.Diagnostics.CodeAnalysis;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// The position of a connection's last SNAPSHOT. A client requests chunks 0, 1, 2, ... at one revision, and each response resumes
/// from the previous one. If a client starts in the middle because its previous connection broke, the cursor encodes again from
/// the start; the chunks of a revision are identical on every node.
/// </summary>
/// <remarks>The cursor retains one old view of the store until the client reads past the end or disconnects.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "It holds nothing but memory, and goes with its connection.")]
internal sealed class SnapshotCursor
{
    private readonly SemaphoreSlim _lock = new(1);
    private IAsyncEnumerator<byte[]>? _chunks;
    private string _pattern = "";
    private Revision _revision;
    private bool _withVersions;
    private int _next;

    /// <summary>Returns the requested chunk, or null if it is past the end, and the snapshot's revision.</summary>
    public async Task<(byte[]? Chunk, Revision Revision)> ReadAsync(
        ClientRequest request, Glob glob, CancellationToken cancellationToken)
    {
        // Rebuilding an old state is slow, and the caller is the reading loop, which must continue with other requests.
        await Task.Yield();
        await _lock.WaitAsync(cancellationToken);
        try
        {
            var message = request.Message;
            if (_chunks is null || !message.HasRev || message.Rev != _revision.Value
                || _pattern != glob.Pattern || _withVersions != message.Versions || message.Offset < _next - 1)
            {
                // The encoder reads old values one at a time, on a thread of its own.
                var view = await request.ReadAsync(ReadScope.Of(glob) with { NeedsValues = false });
                await CloseAsync();
                _chunks = request.Session.Node.EncodeBackup(view, glob, message.Versions).GetAsyncEnumerator(cancellationToken);
                (_pattern, _revision, _withVersions, _next) = (glob.Pattern, view.Revision, message.Versions, 0);
            }

            for (; _next <= message.Offset; _next++)
            {
                if (!await _chunks.MoveNextAsync())
                {
                    await CloseAsync();
                    return (null, _revision);
                }
            }

            return (_chunks.Current, _revision);
        }
        catch
        {
            // An encoder that has failed would report the end of the snapshot to a retry.
            await CloseAsync();
            throw;
        }
        finally
        {
            _lock.Release();
        }
    }

    private async ValueTask CloseAsync()
    {
        if (_chunks is { } chunks)
        {
            _chunks = null;
            await chunks.DisposeAsync();
        }
    }
}
