using Orleans.Serialization;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.Serializers;
using Orleans.Serialization.TypeSystem;

namespace Doozer.Silo.Native;

/// <summary>
/// Resolves each type that this node cannot deserialize to <see cref="UnreadableValue"/>. Orleans sends the caller's
/// <see cref="RequestContext"/> with every call and drops a message whose context it cannot read. That context may contain an
/// application's own type, or a generic instantiation such as <c>List&lt;double&gt;</c> that a native build lacks.
/// </summary>
internal sealed partial class UnreadableTypes(TypeResolver resolver, IServiceProvider services, ILogger<UnreadableTypes> logger)
    : ITypeConverter
{
    /// <summary>Limits the skipped types. Clients choose the names, and Orleans caches each resolved name forever.</summary>
    internal const int MaxTypes = 256;

    private const int MaxNameLength = 4096;
    private const int MaxLoggedLength = 300;
    private readonly HashSet<string> _skipped = new(StringComparer.Ordinal);

    public bool TryFormat(Type type, out string formatted)
    {
        formatted = "";
        return false;
    }

    public bool TryParse(string formatted, out Type type)
    {
        type = typeof(UnreadableValue);
        if (formatted.Length > MaxNameLength || FindProblem(formatted) is not { } problem)
        {
            // Orleans resolves the type itself, and applies its list of allowed types.
            return false;
        }

        lock (_skipped)
        {
            if (_skipped.Count < MaxTypes && _skipped.Add(formatted))
            {
                LogSkipped(Truncate(formatted), Truncate(problem));
                if (_skipped.Count == MaxTypes)
                {
                    LogLimitReached(MaxTypes);
                }
            }

            return _skipped.Contains(formatted);
        }
    }

    private static string Truncate(string text) => text.Length > MaxLoggedLength ? $"{text[..MaxLoggedLength]}..." : text;

    private string? FindProblem(string name)
    {
        try
        {
            if (!resolver.TryResolveType(name, out var type))
            {
                return "the type is unknown";
            }

            // Only generic types and arrays need a codec that is closed at run time. Some codecs, such as that of
            // IReadOnlyList<T>, write their own type as a marker.
            if (!(type.IsConstructedGenericType || type.IsArray) || type.IsAssignableTo(typeof(IFieldCodec)))
            {
                return null;
            }

            // The codec provider depends on this converter, so it cannot be injected.
            var codecs = services.GetRequiredService<CodecProvider>();
            return codecs.TryGetCodec(type) is null || codecs.TryGetDeepCopier(type) is null ? "it has no codec" : null;
        }
        catch (Exception exception) when (exception.GetBaseException() is not OutOfMemoryException)
        {
            // Reflection reports an absent assembly, type or instantiation with many different exceptions.
            return exception.GetBaseException().Message;
        }
    }

    [LoggerMessage(LogLevel.Information,
        "skipping values of type {Type}, which is harmless if a caller sent them in its RequestContext: {Problem}")]
    private partial void LogSkipped(string type, string problem);

    [LoggerMessage(LogLevel.Warning,
        "callers have sent {Count} unreadable types, which is the limit; calls with further ones fail until this node restarts. "
        + "Remove such values from the callers' RequestContext")]
    private partial void LogLimitReached(int count);
}
