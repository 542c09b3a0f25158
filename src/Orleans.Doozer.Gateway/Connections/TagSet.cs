namespace Orleans.Doozer.Gateway.Connections;

/// <summary>The tags of a connection's outstanding requests.</summary>
internal sealed class TagSet
{
    private readonly HashSet<int> _tags = [];

    /// <summary>Reserves a tag. Returns false if an unanswered request is using it.</summary>
    public bool TryTake(int tag)
    {
        lock (_tags)
        {
            return _tags.Add(tag);
        }
    }

    /// <summary>Releases a tag. Call this before sending the response, because the client may reuse the tag as soon as it has
    /// read the response.</summary>
    public void Release(int tag)
    {
        lock (_tags)
        {
            _tags.Remove(tag);
        }
    }
}
