using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Orleans.Doozer;

/// <summary>Contains a file's value, deserialized from JSON.</summary>
/// <param name="Value">The value.</param>
/// <param name="Revision">The file's revision, to pass as the expected revision of a compare-and-set.</param>
/// <typeparam name="T">The type of the value.</typeparam>
[GenerateSerializer, Alias("doozer.Value`1")]
public sealed record DoozerValue<T>([property: Id(0)] T Value, [property: Id(1)] Revision Revision);

/// <summary>Reads and writes values as text and JSON.</summary>
public static class ValueExtensions
{
    private const string TypeInfoRemedy = "Pass a JsonTypeInfo, which the compiler generates.";

    /// <summary>
    /// Writes text as UTF-8, if the file's revision is exactly <paramref name="expected"/>, as <see cref="IDoozer.SetAsync"/>
    /// does.
    /// </summary>
    /// <returns>The revision of the change.</returns>
    public static Task<Revision> SetAsync(
        this IDoozer doozer, string path, string text, Revision expected, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        return doozer.SetAsync(path, Encoding.UTF8.GetBytes(text), expected, cancellationToken);
    }

    /// <summary>Creates a file with UTF-8 text. The file must not exist.</summary>
    /// <returns>The revision of the change.</returns>
    public static Task<Revision> CreateAsync(
        this IDoozer doozer, string path, string text, CancellationToken cancellationToken = default) =>
        doozer.SetAsync(path, text, Revision.Missing, cancellationToken);

    /// <summary>Writes UTF-8 text in a transaction, replacing any existing value.</summary>
    public static TransactionBuilder Set(this TransactionBuilder transaction, string path, string text, LeaseId lease = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return transaction.Set(path, Encoding.UTF8.GetBytes(text), lease);
    }

    /// <summary>Writes a value as JSON, if the file's revision is exactly <paramref name="expected"/>.</summary>
    /// <returns>The revision of the change.</returns>
    public static Task<Revision> SetAsync<T>(
        this IDoozer doozer, string path, T value, Revision expected, JsonTypeInfo<T> type,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        return doozer.SetAsync(path, JsonSerializer.SerializeToUtf8Bytes(value, type), expected, cancellationToken);
    }

    /// <summary>
    /// Writes a value as JSON using reflection, if the file's revision is exactly <paramref name="expected"/>. Trimmed and
    /// NativeAOT applications support only simple types such as numbers, dates and strings.
    /// </summary>
    public static Task<Revision> SetAsync<T>(
        this IDoozer doozer, string path, T value, Revision expected, CancellationToken cancellationToken = default) =>
        doozer.SetAsync(path, value, expected, TypeOf<T>(), cancellationToken);

    /// <summary>Reads a file as JSON, or returns null if it does not exist.</summary>
    /// <exception cref="JsonException">The value is not valid JSON for the type.</exception>
    public static async Task<DoozerValue<T>?> GetAsync<T>(
        this IDoozer doozer, string path, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        return await doozer.GetAsync(path, default(DoozerRead), cancellationToken) is { } entry
            ? new(Read(entry, type), entry.Revision)
            : null;
    }

    private static JsonTypeInfo<T> TypeOf<T>() => JsonSerializer.IsReflectionEnabledByDefault
        ? JsonSerializerOptions.Web.GetTypeInfo<T>()
        : SimpleValues.Default.GetTypeInfo(typeof(T)) as JsonTypeInfo<T> ?? throw new NotSupportedException(
            $"Reflection on the type {typeof(T).Name} is unavailable because of PublishAot or trimming. {TypeInfoRemedy} "
                + "For 'dotnet run file.cs' the line '#:property PublishAot=false' helps too.");

    private static T Read<T>(DoozerEntry entry, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(entry.Value.Span, type) ?? throw new JsonException("it is null");
        }
        catch (JsonException exception)
        {
            throw new JsonException(
                $"The file '{entry.Path}' does not contain a JSON {typeof(T).Name}: {exception.Message}", exception);
        }
    }

    /// <summary>
    /// Reads a file as JSON using reflection, or returns null if it does not exist. A string is returned as it was written,
    /// without JSON decoding.
    /// </summary>
    public static async Task<DoozerValue<T>?> GetAsync<T>(
        this IDoozer doozer, string path, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        if (typeof(T) != typeof(string))
        {
            return await doozer.GetAsync(path, TypeOf<T>(), cancellationToken);
        }

        return await doozer.GetAsync(path, default(DoozerRead), cancellationToken) is { } entry
            ? new((T)(object)entry.Text, entry.Revision)
            : null;
    }
}
