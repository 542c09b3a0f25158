namespace Orleans.Doozer.Streaming;

/// <summary>Remembers the pointers of one state between the commits of its activation, which then need not read them.</summary>
/// <remarks>
/// Pointers are added only together with their state, so the list is complete for as long as the activation's ETag is valid.
/// </remarks>
internal sealed class KnownTimeouts
{
    private volatile List<TimeoutPointer>? _pointers;

    /// <summary>Gets or sets the pointers, of which some may have been deleted since. Null means that they are unknown.</summary>
    public List<TimeoutPointer>? Pointers
    {
        get => _pointers;
        set => _pointers = value;
    }
}
