using System.Text;
using System.Text.Json;

namespace Orleans.Doozer.Operations.Streams;

/// <summary>
/// Describes one batch with its events, without the application's types. The public properties are the fields of
/// <c>doozer streams show --json</c>.
/// </summary>
internal sealed class BatchDetails
{
    private const int TraceIdLength = 32;

    private readonly StreamReport _stream;
    private readonly BatchReport _batch;

    /// <summary>Reads a batch from its file, and from its newest record if it has one.</summary>
    internal BatchDetails(SelectedBatch selected, DoozerEntry file, DoozerEntry? newestRecord, StreamValueDecoder decode)
    {
        (_stream, _batch) = selected;
        var record = newestRecord is null ? null : StreamSurvey.ReadRecord(newestRecord, decode);
        Failures = record?.Failures ?? [];
        if (decode(file) is not { } plain || BatchHeader.TryRead(plain) is not { } header)
        {
            Problem = Stream == StreamName.Encrypted
                ? "the batch is encrypted, and its key is not available"
                : "the file is not a batch";
            return;
        }

        Namespace = header.Namespace.Length > 0 ? Encoding.UTF8.GetString(header.Namespace) : null;
        Key = Encoding.UTF8.GetString(header.Key);
        TraceId = FindTraceId(header.Context);
        if (record?.Events is { } events && events.All(static item => WireJson.IsWritable(item.Value)))
        {
            HasNames = true;
            Events = events;
            return;
        }

        (Events, Problem) = WireJson.ReadEvents(header.Events);
    }

    public string Id => _batch.Id;

    public string Path => _batch.Path;

    public string Service => _stream.Service;

    public string Provider => _stream.Provider;

    public string Stream => _stream.Stream;

    public string? Namespace { get; }

    public string? Key { get; }

    /// <inheritdoc cref="BatchReport.State"/>
    public string State => _batch.State;

    /// <inheritdoc cref="BatchReport.Published"/>
    public DateTimeOffset? Published => _batch.Published;

    /// <inheritdoc cref="BatchReport.Due"/>
    public DateTimeOffset? Due => _batch.Due;

    /// <inheritdoc cref="BatchReport.Name"/>
    public string? Name => _batch.Name;

    /// <inheritdoc cref="BatchReport.Grain"/>
    public string? Grain => _batch.Grain;

    public int Bytes => _batch.Bytes;

    /// <summary>Gets the ID of the publisher's trace, if its request context has a W3C <c>traceparent</c>.</summary>
    public string? TraceId { get; }

    public IReadOnlyList<Failure> Failures { get; }

    /// <summary>Gets whether the events have the names of their properties, instead of the IDs of their fields.</summary>
    public bool HasNames { get; }

    public IReadOnlyList<EventText> Events { get; } = [];

    /// <summary>Gets why some or all events are missing, or null.</summary>
    public string? Problem { get; }

    /// <inheritdoc cref="BatchReport.Publication"/>
    internal DateTimeOffset? Publication => _batch.Publication;

    private static string? FindTraceId(ReadOnlyMemory<byte> context)
    {
        if (context.IsEmpty || WireJson.Read(context) is not { ValueKind: JsonValueKind.Object } entries)
        {
            return null;
        }

        if (!entries.TryGetProperty("traceparent", out var parent) || parent.ValueKind != JsonValueKind.String)
        {
            return null;
        }

        var parts = parent.GetString()!.Split('-');
        return parts is [_, { Length: TraceIdLength } id, _, ..] && id.All(char.IsAsciiHexDigit) ? id : null;
    }
}
