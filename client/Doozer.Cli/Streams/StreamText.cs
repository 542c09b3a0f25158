using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Doozer.Cli.Cluster;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Streams;

namespace Doozer.Cli.Streams;

/// <summary>Formats streams and batches for a terminal. All stored text is escaped.</summary>
internal static class StreamText
{
    private const int MaxColumnLength = 120;

    private static readonly JsonWriterOptions Readable =
        new() { Indented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    internal static string List(IEnumerable<StreamReport> streams)
    {
        TextTable table = new TextTable(
                "PROVIDER", "STREAM", "STATUS", "BACKLOG", "FAILED", "AGE", "SCHEDULED", "DUE", "SUBSCRIBER", "LAST ERROR")
            .Numeric("BACKLOG", "FAILED", "AGE", "SCHEDULED")
            .Optional("SCHEDULED", "DUE");
        foreach (StreamReport stream in streams)
        {
            table.Add(
                ProviderOf(stream.Files), stream.Stream, stream.Status, $"{stream.Backlog}", $"{stream.Failed}", AgeOf(stream),
                stream.Scheduled > 0 ? $"{stream.Scheduled}" : "", TimeOf(stream.NextDue), Line(stream.Subscriber),
                Column(stream.LastError));
        }

        return table.ToString();
    }

    internal static string Details(StreamReport stream, IEnumerable<BatchReport> batches)
    {
        string facts = Facts(
            ("Stream", stream.Stream), ("Provider", ProviderOf(stream.Files)), ("Status", stream.Status),
            ("Backlog", Count(stream.Backlog)), ("Age", AgeOf(stream)), ("Failed", Count(stream.Failed)),
            ("Scheduled", stream.Scheduled > 0 ? Count(stream.Scheduled) : null), ("Subscriber", stream.Subscriber),
            ("Last error", stream.LastError));
        return $"{facts}\n{Batches(batches.Select(batch => new SelectedBatch(stream, batch)))}";
    }

    internal static string Batches(IEnumerable<SelectedBatch> batches)
    {
        TextTable table = new TextTable("BATCH", "STREAM", "STATE", "PUBLISHED", "DUE", "SIZE", "NAME", "GRAIN", "ERROR")
            .Numeric("SIZE")
            .Optional("DUE", "NAME", "GRAIN");
        foreach ((StreamReport stream, BatchReport batch) in batches)
        {
            table.Add(
                batch.Id, stream.Stream, batch.State, JobProblems.FormatTime(batch.Published), TimeOf(batch.Due),
                ByteSize.Format(batch.Bytes), Column(batch.Name), Column(batch.Grain), Column(batch.Failure?.Reason));
        }

        return table.ToString();
    }

    internal static string Details(StreamReport stream, BatchDetails batch)
    {
        var text = new StringBuilder(Facts(
            ("Batch", batch.Id), ("State", batch.State), ("Stream", batch.Stream), ("Provider", ProviderOf(stream.Files)),
            ("Published", JobProblems.FormatTime(batch.Published)), ("Due", TimeOf(batch.Due)), ("Name", batch.Name),
            ("Grain", batch.Grain), ("Trace ID", batch.TraceId), ("File", batch.Path), ("Problem", batch.Problem)));
        foreach (Failure failure in batch.Failures)
        {
            text.Append('\n').Append(Facts(
                ("Subscriber", failure.Subscriber), ("Cause", $"{failure.Cause}"), ("Reason", failure.Reason),
                ("Attempts", failure.Attempts > 0 ? $"{failure.Attempts}" : null)));
            text.Append(Indent(failure.StackTrace));
        }

        if (batch.Failures.Count == 0 && batch.State != "queued" && batch.Due is null)
        {
            text.Append("\nNo reason can be read from the store. The silos' logs have it.\n");
        }

        string form = batch.HasNames ? "" : ", with its fields by [Id]";
        foreach ((int index, EventText item) in batch.Events.Index())
        {
            string heading = $"\nEvent {index + 1} of {batch.Events.Count}: {Line(item.Type ?? "null")}";
            text.Append(heading).Append(item.Value.ValueKind == JsonValueKind.Object ? form : "").Append('\n');
            text.Append(Indent(Format(item.Value)));
        }

        return text.ToString();
    }

    internal static string Count(int batches) => batches == 1 ? "1 batch" : $"{batches} batches";

    /// <summary>Returns <c>SERVICE/PROVIDER</c>, escaped as in a path.</summary>
    internal static string ProviderOf(StreamFiles files) => files.Root[(OrleansFiles.Streams.Length + 1)..];

    private static string AgeOf(StreamReport stream) => stream.Backlog > 0 ? StatusText.Uptime(stream.Age) : "";

    private static string TimeOf(DateTimeOffset? time) => time is null ? "" : JobProblems.FormatTime(time);

    private static string Facts(params (string Label, string? Value)[] facts) => string.Concat(
        facts.Where(fact => fact.Value is [_, ..]).Select(fact => $"{fact.Label + ":",-12}{Line(fact.Value)}\n"));

    private static string Format(JsonElement value)
    {
        var output = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(output, Readable))
        {
            value.WriteTo(json);
        }

        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    // The indentation keeps stored lines apart from this program's own.
    private static string Indent(string? text) =>
        text is null ? "" : string.Concat(text.ReplaceLineEndings("\n").Split('\n').Select(line => $"  {Line(line)}\n"));

    private static string Column(string? text) => Failure.Shorten(Line(text), MaxColumnLength);

    private static string Line(string? text) => TerminalText.Escape(Encoding.UTF8.GetBytes(text?.ReplaceLineEndings(" ") ?? ""));
}
