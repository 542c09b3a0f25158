using System.Runtime.InteropServices;
using System.Text.Json;

namespace Orleans.Doozer.Operations.Streams;

/// <summary>Removes a stored value's encryption and compression. Returns null if that fails, as without the key.</summary>
internal delegate ReadOnlyMemory<byte>? StreamValueDecoder(DoozerEntry file);

/// <summary>
/// Accumulates the files below <see cref="OrleansFiles.Streams"/>, in any order, into one report for each stream. It retains no
/// events, so its memory depends only on the number of files.
/// </summary>
internal sealed class StreamSurvey(StreamValueDecoder decode, DateTimeOffset now)
{
    private const int MaxReasonLength = 300;

    private readonly Dictionary<string, ProviderBatches> _providers = [];
    private readonly Dictionary<string, BatchRecords> _records = [];
    private readonly Dictionary<string, PointerReport> _pointers = [];
    private readonly HashSet<string> _listed = [];

    /// <summary>Reads a record, or returns null if it is damaged or cannot be decrypted.</summary>
    public static FailureRecord? ReadRecord(DoozerEntry file, StreamValueDecoder decode)
    {
        if (decode(file) is not { } json)
        {
            return null;
        }

        try
        {
            var record = JsonSerializer.Deserialize(json.Span, FailureJson.Default.FailureRecord);
            var isComplete = record?.Failures?.All(static failure => failure?.Reason is not null) == true
                && record.Events?.Any(static item => item is null || item.Value.ValueKind == JsonValueKind.Undefined) != true;
            return isComplete ? record : null;
        }
        catch (JsonException)
        {
            // The batch is then shown like one that never had a record.
            return null;
        }
    }

    /// <summary>Adds a file. One that describes no batch is ignored, and so is a record or a pointer without its batch.</summary>
    public void Add(DoozerEntry file)
    {
        if (StreamPath.TryParse(file.Path) is not { } path)
        {
            if (StreamFiles.FindListedBatch(file.Path) is { } listed)
            {
                _listed.Add(listed);
            }
            else if (TimeoutPointer.TryParse(file.Path) is { } pointer)
            {
                _pointers[pointer.Batch] = PointerReport.Read(file, decode);
            }

            return;
        }

        if (path.IsRecord)
        {
            AddRecord(path, file);
            return;
        }

        ref var provider = ref CollectionsMarshal.GetValueRefOrAddDefault(_providers, path.Root, out _);
        provider ??= new(path.Files, []);
        var plain = decode(file);
        var header = plain is { } value ? BatchHeader.TryRead(value) : null;
        var stream = StreamName.Of(header, file.Value.Span, isDecoded: plain is not null);
        ref var batches = ref CollectionsMarshal.GetValueRefOrAddDefault(provider.Streams, stream, out _);
        batches ??= [];
        var isOverdue = StreamTotals.IsDelay(StreamTotals.AgeOf(path.Due, now));
        batches.Add(new(path with { Root = provider.Files.Root }, file) { IsOverdue = isOverdue });
    }

    /// <summary>Returns the streams. Those that need attention come first, and then those with the oldest backlog.</summary>
    public List<StreamReport> Finish()
    {
        List<StreamReport> reports = [];
        foreach (var (files, streams) in _providers.Values)
        {
            foreach (var (stream, batches) in streams)
            {
                batches.Sort(CompareDelivery);
                batches.ForEach(AttachRecords);
                reports.Add(new(files, stream, batches, now));
            }
        }

        reports.Sort(CompareUrgency);
        return reports;
    }

    // Delayed batches follow the others, in the order in which they will enter the queue.
    private static int CompareDelivery(BatchReport left, BatchReport right)
    {
        var order = Nullable.Compare(left.Due, right.Due);
        return order == 0 ? string.CompareOrdinal(left.Location.Name, right.Location.Name) : order;
    }

    private static int CompareUrgency(StreamReport left, StreamReport right)
    {
        var order = RankOf(left) - RankOf(right);
        if (order == 0)
        {
            order = right.Age.CompareTo(left.Age);
        }

        if (order == 0)
        {
            order = Nullable.Compare(left.NextDue, right.NextDue);
        }

        if (order == 0)
        {
            order = string.CompareOrdinal(left.Files.Root, right.Files.Root);
        }

        return order == 0 ? string.CompareOrdinal(left.Stream, right.Stream) : order;
    }

    // One hanging subscriber can delay thousands of streams, which must not hide the few that have a known cause.
    private static int RankOf(StreamReport report) => report switch
    {
        { Stuck: not null } => 0,
        { Failed: > 0 } => 1,
        { Overdue: > 0 } => 2,
        { Backlog: > 0 } => 3,
        _ => 4,
    };

    private static Failure Summarize(IReadOnlyList<Failure> failures)
    {
        var failure = failures.FirstOrDefault(FailureHints.IsUnanswered) ?? failures[0];
        return failure with { Reason = Failure.Shorten(failure.Reason, MaxReasonLength), StackTrace = null };
    }

    private void AddRecord(StreamPath path, DoozerEntry file)
    {
        ref var records = ref CollectionsMarshal.GetValueRefOrAddDefault(_records, path.Batch, out _);
        records ??= new();
        if (records.Paths is [.., var newest] && string.CompareOrdinal(file.Path, newest) < 0)
        {
            records.Paths.Insert(0, file.Path);
            return;
        }

        records.Paths.Add(file.Path);
        var record = ReadRecord(file, decode);
        records.Published = record?.Published;
        records.Failure = record?.Failures is [_, ..] failures ? Summarize(failures) : null;
    }

    private void AttachRecords(BatchReport batch)
    {
        batch.HasHandledList = batch.IsFailed && _listed.Contains(batch.Location.Queued);
        batch.Pointer = _pointers.GetValueOrDefault(batch.Path);
        if (_records.TryGetValue(batch.Path, out var records))
        {
            batch.Records = records.Paths;
            batch.Failure = records.Failure;
            batch.Publication = records.Published ?? batch.Publication;
        }
    }

    private sealed record ProviderBatches(StreamFiles Files, Dictionary<string, List<BatchReport>> Streams);

    private sealed class BatchRecords
    {
        public List<string> Paths { get; } = [];

        public Failure? Failure { get; set; }

        public DateTimeOffset? Published { get; set; }
    }
}
