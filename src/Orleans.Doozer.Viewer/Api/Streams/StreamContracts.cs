namespace Orleans.Doozer.Viewer.Api.Streams;

/// <summary>The totals of the providers that have batches.</summary>
internal record StreamTotalsReply(long At, long Time)
{
    public int ProviderCount { get; init; }

    public IReadOnlyList<ProviderInfo> Providers { get; init; } = [];
}

internal sealed record ProviderInfo(
    string Service, string Provider, int Backlog, int Failed, long? Age, string? Problem, bool Writable);

internal sealed record StreamsReply : StreamTotalsReply
{
    public StreamsReply(StreamTotalsReply totals)
        : base(totals)
    {
    }

    public string RetryWarning { get; init; } = "";

    public int Count { get; init; }

    public int Problems { get; init; }

    /// <summary>Gets the number of batches, on which the cost of the request depends.</summary>
    public int Examined { get; init; }

    public int Unexamined { get; init; }

    /// <summary>Gets the number of encrypted batches, which a search cannot cover.</summary>
    public int Encrypted { get; init; }

    public int Matching { get; init; }

    public IReadOnlyList<StreamInfo> Streams { get; init; } = [];
}

internal sealed record StreamInfo(string Service, string Provider, string Stream, string Status, int Backlog, int Failed)
{
    public long? Age { get; init; }

    public int Scheduled { get; init; }

    public int Overdue { get; init; }

    public long? NextDue { get; init; }

    public long? FailedAt { get; init; }

    public string? BlockedBy { get; init; }

    /// <summary>Gets why the stream is blocked, if no batch is known to block it.</summary>
    public FailureInfo? WaitsFor { get; init; }

    public string? Subscriber { get; init; }

    public string? LastError { get; init; }

    public bool Encrypted { get; init; }
}

/// <summary>The batches of one stream. <see cref="Stream"/> is null if it has none.</summary>
internal sealed record StreamReply(long At, long Time, bool Writable)
{
    public string RetryWarning { get; init; } = "";

    public StreamInfo? Stream { get; init; }

    /// <summary>Gets the number of the provider's batches, on which the cost of the request depends.</summary>
    public int Examined { get; init; }

    public int Unexamined { get; init; }

    /// <summary>Gets the number of the provider's encrypted batches, any of which may belong to the stream.</summary>
    public int Encrypted { get; init; }

    public int Matching { get; init; }

    public IReadOnlyList<BatchInfo> Batches { get; init; } = [];
}

internal sealed record BatchInfo(
    string Id, string Path, string State, long? Published, int Bytes, string? Record, FailureInfo? Failure)
{
    public long? FailedAt { get; init; }

    public long? Due { get; init; }

    public string? Name { get; init; }

    public string? Grain { get; init; }
}

internal sealed record FailureInfo(string Cause, string Reason, string? Subscriber, int Attempts, bool Unanswered)
{
    public string? StackTrace { get; init; }
}

internal sealed record BatchReply(long At, string Id, string Path, string Stream, int Bytes, string Command)
{
    public long? Published { get; init; }

    public long? Due { get; init; }

    public string? Name { get; init; }

    public string? Grain { get; init; }

    public string? TraceId { get; init; }

    public IReadOnlyList<FailureInfo> Failures { get; init; } = [];

    public bool Encrypted { get; init; }

    public string? Problem { get; init; }

    public bool HasNames { get; init; }

    public int Count { get; init; }

    public IReadOnlyList<StreamEventInfo> Events { get; init; } = [];
}

/// <summary>An event. Its JSON is sent as text, because a browser would round its 64-bit numbers.</summary>
internal sealed record StreamEventInfo(string? Type, string Json, bool Truncated);

internal sealed record RepairResult(long At, int Done, int Gone, int Remaining, int Kept = 0, int Unexamined = 0);
