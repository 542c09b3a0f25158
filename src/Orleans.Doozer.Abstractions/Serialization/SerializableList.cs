using System.Diagnostics.CodeAnalysis;

namespace Orleans.Doozer;

/// <summary>
/// Prepares the lists of messages and public data types. Orleans serializes a list by its run-time type. It has no codec for the
/// types that the compiler generates for collection expressions, so it offers them to the application's serializers.
/// </summary>
internal static class SerializableList
{
    /// <summary>Returns the list itself if Orleans can serialize it, and otherwise a copy.</summary>
    [return: NotNullIfNotNull(nameof(items))]
    public static IReadOnlyList<T>? From<T>(IReadOnlyList<T>? items) => items is null or T[] or List<T> ? items : items.ToArray();
}
