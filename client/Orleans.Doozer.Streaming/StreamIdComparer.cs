namespace Orleans.Doozer.Streaming;

/// <summary>
/// Compares streams by namespace and key. Orleans compares only their concatenation, which makes <c>tenant1/23</c> equal to
/// <c>tenant12/3</c>, so each collection of streams needs this comparer.
/// </summary>
internal sealed class StreamIdComparer : IEqualityComparer<StreamId>, IEqualityComparer<QualifiedStreamId>
{
    public static StreamIdComparer Instance { get; } = new();

    public bool Equals(StreamId x, StreamId y) => x.Namespace.Length == y.Namespace.Length && x.Equals(y);

    public bool Equals(QualifiedStreamId x, QualifiedStreamId y) =>
        x.ProviderName == y.ProviderName && Equals(x.StreamId, y.StreamId);

    public int GetHashCode(StreamId obj) => obj.GetHashCode();

    public int GetHashCode(QualifiedStreamId obj) => obj.GetHashCode();
}
