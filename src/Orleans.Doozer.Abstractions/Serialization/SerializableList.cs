namespace Orleans.Doozer;

/// <summary>
/// Prepares the lists of public data types. Orleans serializes a list by its run-time type, and rejects the types that the
/// compiler generates for collection expressions.
/// </summary>
internal static class SerializableList
{
    /// <summary>Returns the list itself if Orleans can serialize it, and otherwise a copy.</summary>
    public static IReadOnlyList<T> From<T>(IReadOnlyList<T> items) => items is null or T[] or List<T> ? items! : items.ToArray();
}
