using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Orleans.Doozer.Operations.Streams;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api.Streams;

/// <summary>Converts the reports of streams to replies whose size is bounded.</summary>
internal static class StreamReplies
{
    /// <summary>Precedes the hash of a shortened name, as in a path. No whole name contains it.</summary>
    public const string HashMark = "%~";

    private const int MaxProviders = 100;
    private const int MaxNameLength = 1000;
    private const int MaxEvents = 1000;
    private const int MaxEventCharacters = 256 << 10;

    /// <summary>Returns a stream's name. A long one ends with a hash, so that it fits in the address of a request.</summary>
    public static string ShortNameOf(string stream) => stream.Length <= MaxNameLength
        ? stream
        : $"{stream[..MaxNameLength]}{HashMark}{Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(stream)))}";

    public static StreamTotalsReply Describe(StreamScanner scanner, List<ProviderTotals> providers, Caller caller) =>
        new(scanner.View.Revision.Value, scanner.Now.ToUnixTimeMilliseconds())
        {
            ProviderCount = providers.Count,
            Providers =
            [
                .. providers.OrderByDescending(static provider => provider.Sum.NeedsAttention)
                    .Take(MaxProviders)
                    .Select(provider => Describe(provider, caller)),
            ],
        };

    public static StreamInfo Describe(StreamReport report) =>
        new(report.Service, report.Provider, ShortNameOf(report.Stream), report.Status, report.Backlog, report.Failed)
        {
            Age = report.AgeSeconds * 1000,
            Scheduled = report.Scheduled,
            Overdue = report.Overdue,
            NextDue = report.NextDue?.ToUnixTimeMilliseconds(),
            FailedAt = report.Batches.Max(static batch => batch.FailedAt)?.ToUnixTimeMilliseconds(),
            BlockedBy = report.BlockedBy,
            WaitsFor = report.Stuck is { IsWaiting: true } waiting ? FindCause(waiting) : null,
            Subscriber = Shorten(report.Subscriber),
            LastError = report.LastError,
            Encrypted = report.Stream == StreamName.Encrypted,
        };

    public static BatchInfo Describe(BatchReport batch) => new(
        batch.Id, batch.Path, batch.State, batch.Publication?.ToUnixTimeMilliseconds(), batch.Bytes,
        batch.Records is [.., var newest] ? newest : null, FindCause(batch))
    {
        FailedAt = batch.FailedAt?.ToUnixTimeMilliseconds(),
        Due = batch.Due?.ToUnixTimeMilliseconds(),
        Name = Shorten(batch.Name),
        Grain = Shorten(batch.Grain),
    };

    public static BatchReply Describe(long at, BatchDetails batch, string command) =>
        new(at, batch.Id, batch.Path, ShortNameOf(batch.Stream), batch.Bytes, command)
        {
            Published = batch.Publication?.ToUnixTimeMilliseconds(),
            Due = batch.Due?.ToUnixTimeMilliseconds(),
            Name = Shorten(batch.Name),
            Grain = Shorten(batch.Grain),
            TraceId = Shorten(batch.TraceId),
            Failures =
            [
                .. batch.Failures.Take(FailureRecord.MaxFailures)
                    .Select(static failure => Summarize(failure) with { StackTrace = Shorten(failure.StackTrace) }),
            ],
            Encrypted = batch.Stream == StreamName.Encrypted,
            Problem = batch.Problem,
            HasNames = batch.HasNames,
            Count = batch.Events.Count,
            Events = [.. DescribeFirst(batch.Events)],
        };

    private static ProviderInfo Describe(ProviderTotals provider, Caller caller)
    {
        var (files, _, sum) = provider;
        long? age = sum.Queued > 0 ? (long)sum.Age.TotalMilliseconds : null;
        var isWritable = caller.MayWrite(StreamAccess.GlobOf(files));
        return new(files.Service, files.Provider, sum.Queued, sum.Failed, age, sum.Problem, isWritable);
    }

    private static FailureInfo? FindCause(BatchReport batch) => batch switch
    {
        { Failure: { } failure } => Summarize(failure),
        { LacksRoom: true } => Summarize(new(FailureCause.NoRoom, "a subscriber has no room for its writes")),
        { HasUnknownCause: true } => new("unknown", FailureHints.UnknownCause, Subscriber: null, Attempts: 0, Unanswered: false),
        _ => null,
    };

    private static FailureInfo Summarize(Failure failure) => new(
        JsonNamingPolicy.CamelCase.ConvertName(failure.Cause.ToString()), Failure.Shorten(failure.Reason),
        Shorten(failure.Subscriber), failure.Attempts, failure.IsUnanswered());

    private static IEnumerable<StreamEventInfo> DescribeFirst(IEnumerable<EventText> events)
    {
        var budget = MaxEventCharacters;
        foreach (var item in events.Take(MaxEvents))
        {
            var type = Shorten(item.Type);
            var json = item.Value.GetRawText();
            if (json.Length > budget)
            {
                var length = char.IsLowSurrogate(json[budget]) ? budget - 1 : budget;
                yield return new(type, json[..length], Truncated: true);
                yield break;
            }

            yield return new(type, json, Truncated: false);
            budget -= json.Length + (type?.Length ?? 0);
            if (budget <= 0)
            {
                yield break;
            }
        }
    }

    private static string? Shorten(string? text) => text is null ? null : Failure.Shorten(text);
}
