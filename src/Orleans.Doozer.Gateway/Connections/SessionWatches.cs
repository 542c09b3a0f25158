using System.Net;
using Google.Protobuf;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// A connection's watch stream. The stream's ID on the node is generated here, so a client cannot address another client's
/// stream. The stream is removed when the connection closes. Its patterns count toward the limits on waiting requests.
/// </summary>
internal sealed class SessionWatches(GatewayGuards guards, EndPoint? client)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _patterns = new(StringComparer.Ordinal);
    private ByteString _name = ByteString.Empty;
    private Guid _stream;
    private bool _isClosed;

    /// <summary>Gets or sets the store, or null while the node is starting.</summary>
    public IStoreNode? Store { get; set; }

    /// <summary>Gets or sets the key under which clients share a quota of waiting requests: an address group or a token name.
    /// It is null for cluster members, which are subject only to the node's limit.</summary>
    public object? QuotaKey { get; set; } = AddressGroup.Of(client);

    private AddressCounts Counts => QuotaKey is string ? guards.TokenWaits : guards.AddressWaits;

    /// <summary>Charges a wait to the quota. Returns false if that would exceed it.</summary>
    public bool TryReserveWait(int count) => QuotaKey is null || Counts.TryAdd(QuotaKey, count);

    /// <summary>Releases a wait from the quota.</summary>
    public void ReleaseWait(int count)
    {
        if (QuotaKey is not null)
        {
            Counts.Remove(QuotaKey, count);
        }
    }

    /// <summary>Returns the ID of the stream with the client's name for it, or <see cref="Guid.Empty"/> if none.</summary>
    public Guid Find(ByteString name)
    {
        lock (_lock)
        {
            return name.Length > 0 && name == _name ? _stream : Guid.Empty;
        }
    }

    /// <summary>Opens a stream that replaces the previous one.</summary>
    public Guid Open(ByteString name)
    {
        lock (_lock)
        {
            RemoveStream();
            (_name, _stream) = (name, Guid.NewGuid());
            return _stream;
        }
    }

    /// <summary>Charges a pattern to the quota. Returns false if that would exceed it.</summary>
    public bool TryAdd(string pattern)
    {
        lock (_lock)
        {
            var cost = ClientRequest.CostOf(pattern);
            if (_isClosed || (!_patterns.ContainsKey(pattern) && !TryReserveWait(cost)))
            {
                return false;
            }

            _patterns[pattern] = cost;
            return true;
        }
    }

    /// <summary>Releases a pattern from the quota.</summary>
    public void Remove(string pattern)
    {
        lock (_lock)
        {
            if (_patterns.Remove(pattern, out var cost))
            {
                ReleaseWait(cost);
            }
        }
    }

    /// <summary>Removes the stream and its patterns when the connection closes.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            RemoveStream();
        }
    }

    private void RemoveStream()
    {
        ReleaseWait(_patterns.Values.Sum());
        _patterns.Clear();
        if (_name.Length > 0)
        {
            Store?.Streams.Remove(_stream);
        }
    }
}
