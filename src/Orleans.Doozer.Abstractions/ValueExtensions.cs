using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Orleans.Doozer;

/// <summary>What a file holds, read as JSON.</summary>
/// <param name="Value">The value.</param>
/// <param name="Revision">The revision of the file: pass it to change exactly what was read.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record DoozerValue<T>(T Value, Revision Revision);

/// <summary>Text and JSON instead of bytes.</summary>
public static class ValueExtensions
{
    private const string NeedsType = "Pass a JsonTypeInfo, which the compiler generates.";

    /// <summary>Writes text as UTF-8, if the file's revision is exactly <paramref name="expected"/>, as <see cref="IDoozer.SetAsync"/> does.</summary>
    /// <returns>The revision of the change.</returns>
    public static Task<Revision> SetAsync(
        this IDoozer doozer, string path, string text, Revision expected, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        return doozer.SetAsync(path, Encoding.UTF8.GetBytes(text), expected, cancellationToken);
    }

    /// <summary>Creates a file with text that does not exist.</summary>
    /// <returns>The revision of the change.</returns>
    public static Task<Revision> CreateAsync(this IDoozer doozer, string path, string text, CancellationToken cancellationToken = default) =>
        doozer.SetAsync(path, text, Revision.Missing, cancellationToken);

    /// <summary>Writes text as UTF-8 with a transaction, whatever was there.</summary>
    public static TransactionBuilder Set(this TransactionBuilder transaction, string path, string text, LeaseId lease = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return transaction.Set(path, Encoding.UTF8.GetBytes(text), lease);
    }

    /// <summary>Writes a value as JSON, if the file's revision is exactly <paramref name="expected"/>.</summary>
    /// <returns>The revision of the change.</returns>
    public static Task<Revision> SetAsync<T>(
        this IDoozer doozer, string path, T value, Revision expected, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        return doozer.SetAsync(path, JsonSerializer.SerializeToUtf8Bytes(value, type), expected, cancellationToken);
    }

    /// <summary>The same, with the type looked at while the program runs. One that is trimmed or compiled ahead of time can do that with numbers, dates, texts and their like only.</summary>
    public static Task<Revision> SetAsync<T>(
        this IDoozer doozer, string path, T value, Revision expected, CancellationToken cancellationToken = default) =>
        doozer.SetAsync(path, value, expected, TypeOf<T>(), cancellationToken);

    /// <summary>Reads a file as JSON; null when there is none.</summary>
    /// <exception cref="JsonException">It holds something else.</exception>
    public static async Task<DoozerValue<T>?> GetAsync<T>(
        this IDoozer doozer, string path, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        return await doozer.GetAsync(path, default(DoozerRead), cancellationToken) is { } entry
            ? new(Read(entry, type), entry.Revision)
            : null;
    }

    private static JsonTypeInfo<T> TypeOf<T>() => JsonSerializer.IsReflectionEnabledByDefault
        ? (JsonTypeInfo<T>)JsonSerializerOptions.Web.GetTypeInfo(typeof(T))
        : SimpleValues.Default.GetTypeInfo(typeof(T)) as JsonTypeInfo<T> ?? throw new NotSupportedException($"This program cannot look at the type {typeof(T).Name} while it runs, because of PublishAot or trimming. {NeedsType} "
            + "For 'dotnet run file.cs' the line '#:property PublishAot=false' helps too.");

    private static T Read<T>(DoozerEntry entry, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(entry.Value.Span, type) ?? throw new JsonException("it is null");
        }
        catch (JsonException exception)
        {
            throw new JsonException($"The file '{entry.Path}' holds no {typeof(T).Name} as JSON: {exception.Message}", exception);
        }
    }

    /// <summary>The same, with the type looked at while the program runs. A string is the text as it is, as it was written.</summary>
    public static async Task<DoozerValue<T>?> GetAsync<T>(this IDoozer doozer, string path, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        if (typeof(T) != typeof(string))
        {
            return await doozer.GetAsync(path, TypeOf<T>(), cancellationToken);
        }

        return await doozer.GetAsync(path, default(DoozerRead), cancellationToken) is { } entry ? new((T)(object)entry.Text, entry.Revision) : null;
    }
}
