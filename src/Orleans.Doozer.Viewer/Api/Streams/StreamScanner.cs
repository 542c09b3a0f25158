using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Streams;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Viewer.Api.Streams;

/// <summary>A provider that has batches, with the totals of each queue and their sum.</summary>
internal sealed record ProviderTotals(StreamFiles Files, StreamTotals[] Queues, StreamTotals Sum);

/// <summary>The reports of some providers, and the numbers of their batches that the reports cover and omit.</summary>
internal sealed record StreamScan(List<StreamReport> Streams, int Examined, int Unexamined)
{
    /// <summary>Gets the number of batches whose stream is unknown, because they are encrypted.</summary>
    public int Encrypted =>
        Streams.Where(static stream => stream.Stream == StreamName.Encrypted).Sum(static stream => stream.Batches.Count);
}

/// <summary>Feeds one state of the store to the rules for streams. A node has no keys, so it decrypts nothing.</summary>
internal sealed class StreamScanner(StoreView view, DateTimeOffset now) : IStreamDirectories
{
    /// <summary>The number of batches and records that one request examines.</summary>
    public const int MaxFiles = 200_000;

    // The reports of a large backlog take tens of megabytes, so the process builds one set at a time.
    private static readonly SemaphoreSlim Turn = new(1);

    public StoreView View => view;

    public DateTimeOffset Now => now;

    public static ReadOnlyMemory<byte>? ReadPlain(DoozerEntry file)
    {
        if (EncryptedValue.HasPrefix(file.Value.Span))
        {
            return null;
        }

        return file.Value;
    }

    /// <summary>Returns the selected providers that a token may read and that have batches. It reads no batch.</summary>
    public async Task<List<ProviderTotals>> ReadTotalsAsync(
        StreamSelector selector, Principal? token, CancellationToken cancellationToken)
    {
        List<ProviderTotals> providers = [];
        using var work = new SlowWorkLimiter();
        var roots = List(OrleansFiles.Streams, selector.Service).SelectMany(service => List(service, selector.Provider));
        foreach (var files in roots.Select(StreamFiles.At))
        {
            if (work.ShouldYield)
            {
                await work.YieldAsync(cancellationToken);
            }

            if (!token.MayRead(files))
            {
                continue;
            }

            var queues = await StreamTotals.ReadAsync(this, files, now, cancellationToken);
            var sum = await StreamTotals.SummarizeAsync(this, files, queues, cancellationToken);
            if (sum.Queued + sum.Failed > 0 || sum.DueFor is not null)
            {
                providers.Add(new(files, queues, sum));
            }
        }

        return providers;
    }

    /// <summary>Reports the streams of providers, from at most <see cref="MaxFiles"/> files.</summary>
    public async Task<StreamScan> ScanAsync(List<ProviderTotals> providers, CancellationToken cancellationToken)
    {
        await Turn.WaitAsync(cancellationToken);
        try
        {
            var survey = new StreamSurvey(ReadPlain, now);
            using var work = new SlowWorkLimiter();
            var files = 0;
            foreach (var step in ListGlobs(providers).SelectMany(glob => view.WalkSteps(Glob.Parse(glob))))
            {
                if (work.ShouldYield)
                {
                    await work.YieldAsync(cancellationToken);
                }

                if (step is not { } file)
                {
                    continue;
                }

                if (files == MaxFiles)
                {
                    return Finish(survey, providers.Sum(CountBatches));
                }

                files++;
                survey.Add(file);
                if (FindHandledList(file) is { } list)
                {
                    survey.Add(list);
                }
            }

            return Finish(survey, total: null);
        }
        finally
        {
            Turn.Release();
        }
    }

    /// <summary>
    /// Reports one batch, in its queue or in <c>failed</c>. Its stream's other batches are not read, so the report cannot tell
    /// whether a batch without a record blocks the stream.
    /// </summary>
    public List<StreamReport> ScanBatch(StreamPath batch)
    {
        var survey = new StreamSurvey(ReadPlain, now);
        foreach (var place in new[] { batch, batch with { IsFailed = !batch.IsFailed } })
        {
            if (view.GetEntry(place.Batch) is not { } file)
            {
                continue;
            }

            survey.Add(file);
            foreach (var record in view.Walk(Glob.Parse($"{place.Records}/*")).Take(MaxFiles))
            {
                survey.Add(record);
            }

            break;
        }

        return survey.Finish();
    }

    /// <summary>
    /// Gives the named ones of a provider's batches their pointers. A batch does not name its pointer, so this searches at most
    /// <see cref="MaxFiles"/> of them, and a request calls it only for the batches that it shows or deletes.
    /// </summary>
    public async Task AttachPointersAsync(IEnumerable<BatchReport> batches, CancellationToken cancellationToken)
    {
        var wanted = batches.Where(static batch => batch.IsScheduled).ToDictionary(static batch => batch.Path);
        if (wanted.Values.FirstOrDefault() is not { } first)
        {
            return;
        }

        using var work = new SlowWorkLimiter();
        var steps = view.WalkSteps(Glob.Parse(TimeoutPointer.GlobOf(first.Location.Files)));
        foreach (var file in steps.Take(MaxFiles).TakeWhile(_ => wanted.Count > 0))
        {
            if (work.ShouldYield)
            {
                await work.YieldAsync(cancellationToken);
            }

            if (file is not null
                && TimeoutPointer.TryParse(file.Path) is { } pointer
                && wanted.Remove(pointer.Batch, out var batch))
            {
                batch.Pointer = PointerReport.Read(file, ReadPlain);
            }
        }
    }

    public Task<int> CountAsync(string directory, CancellationToken cancellationToken)
    {
        var stat = view.Stat(directory);
        return Task.FromResult(stat.Revision == Revision.Directory ? stat.Length : 0);
    }

    public Task<DateTimeOffset?> FindFirstTimeAsync(string directory, CancellationToken cancellationToken)
    {
        var first = view.List(directory, after: null, limit: 1).Names;
        return Task.FromResult(first is [var name] ? view.GetEntry($"{directory}/{name}")?.Time : null);
    }

    public Task<string?> FindNextAsync(string glob, string? after, CancellationToken cancellationToken) =>
        Task.FromResult(view.Walk(Glob.Parse(glob), after).FirstOrDefault()?.Path);

    private static StreamScan Finish(StreamSurvey survey, int? total)
    {
        var streams = survey.Finish();
        var examined = streams.Sum(static stream => stream.Batches.Count);
        return new(streams, examined, total - examined ?? 0);
    }

    /// <summary>
    /// Orders the directories by size, so that the limit omits only the newest batches of the largest ones. Delayed
    /// batches come last, because there can be many healthy ones.
    /// </summary>
    private static IEnumerable<string> ListGlobs(List<ProviderTotals> providers)
    {
        List<(string Glob, int Size)> parts = [];
        foreach (var (files, queues, _) in providers)
        {
            parts.Add(($"{files.Blocked}/*/*/*", 0));
            parts.Add((DelayedBatches.GlobOf(files), int.MaxValue));
            for (var queue = 0; queue < queues.Length; queue++)
            {
                parts.Add(($"{files.QueueOf(queue)}/*", queues[queue].Queued));
                parts.Add(($"{files.FailedOf(queue)}/*", queues[queue].Failed));
                parts.Add(($"{files.Reasons}/{queue}/*/*", queues[queue].Failed));
            }
        }

        return parts.OrderBy(static part => part.Size).Select(static part => part.Glob);
    }

    // Delayed batches with the same due time share a directory, so only a walk can count them.
    private int CountBatches(ProviderTotals provider) =>
        provider.Sum.Queued + provider.Sum.Failed + view.Walk(Glob.Parse(DelayedBatches.GlobOf(provider.Files))).Count();

    private DoozerEntry? FindHandledList(DoozerEntry file) =>
        StreamPath.TryParse(file.Path) is { IsFailed: true, IsRecord: false } failed
            ? view.GetEntry(failed.Files.HandledListOf(failed.Queued))
            : null;

    /// <summary>Enumerates the paths in a directory, or only the one with a name.</summary>
    private IEnumerable<string> List(string directory, string? only)
    {
        if (only is not null)
        {
            yield return $"{directory}/{DoozerPath.Escape(only)}";
            yield break;
        }

        for (var offset = 0; view.TryGetName(directory, offset, out var name); offset++)
        {
            yield return $"{directory}/{name}";
        }
    }
}
