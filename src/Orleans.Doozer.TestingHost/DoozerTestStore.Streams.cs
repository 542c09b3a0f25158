using Orleans.Doozer.Operations.Streams;

namespace Orleans.Doozer.TestingHost;

/// <content>The streams whose events the store holds.</content>
public sealed partial class DoozerTestStore
{
    /// <summary>
    /// Waits until the subscribers have handled all events of the store's streams, including those that they publish in turn.
    /// A scheduled event counts once it is due, which <see cref="AdvanceTimeAsync"/> can hasten.
    /// </summary>
    /// <param name="keys">The keys of encrypted events, without which an error lacks the reason. Null uses the process's.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">An event has failed. The message has its subscriber's exception.</exception>
    /// <exception cref="TimeoutException">Events are still queued. The message has their subscriber's last exception.</exception>
    public async Task WaitForStreamsAsync(EncryptionKeys? keys = null, CancellationToken cancellationToken = default)
    {
        ThrowIfDisposed();
        try
        {
            await _cluster.WaitAsync(() => AreQueuesEmptyAsync(cancellationToken), () => "events are queued", cancellationToken);
        }
        catch (TimeoutException timeout)
        {
            var streams = await SurveyAsync(keys, cancellationToken);
            if (streams.Find(each => each.Backlog + each.Failed > 0 || each.NextDue <= Clock.GetUtcNow()) is { } stream)
            {
                throw new TimeoutException($"{timeout.Message}; {await DescribeAsync(stream, keys, cancellationToken)}");
            }
        }

        if ((await SurveyAsync(keys, cancellationToken)).Find(stream => stream.Failed > 0) is { } failed)
        {
            throw new InvalidOperationException(await DescribeAsync(failed, keys, cancellationToken));
        }
    }

    private static ReadOnlyMemory<byte>? TryDecode(DoozerEntry file, EncryptionKeys? keys)
    {
        try
        {
            return ValueCodec.Create(keys).Decode(file.Path, file.Value);
        }
        catch (ValueCodecException)
        {
            // The batch is still counted, and the error asks for the keys.
            return null;
        }
    }

    private async Task<string> DescribeAsync(StreamReport stream, EncryptionKeys? keys, CancellationToken cancellationToken)
    {
        var state = $"the stream {stream.Stream} has {stream.Backlog} queued and {stream.Failed} failed batches";
        if (stream.Backlog + stream.Failed == 0)
        {
            return $"the stream {stream.Stream} has a scheduled batch that is due; {FailureHints.OverdueRemedy}";
        }

        if (stream.LastFailure is not { } failure)
        {
            return $"{state}, and no readable reason; see the silos' log, or pass the encryption keys";
        }

        // Only the record itself has the stack trace. The silo replaces it after each attempt, so it may be gone.
        var path = stream.Batches.First(batch => batch.Failure == failure).Records[^1];
        var file = await Client.GetAsync(path, default, cancellationToken);
        var record = file is null ? null : StreamSurvey.ReadRecord(file, each => TryDecode(each, keys));
        var trace = record?.Failures.FirstOrDefault(each => each.Subscriber == failure.Subscriber)?.StackTrace;
        return $"{state}; its subscriber {failure.Subscriber}: {trace ?? failure.Reason}";
    }

    // A handler publishes before its own batch is deleted, so one read cannot fall between the links of a chain.
    private async Task<bool> AreQueuesEmptyAsync(CancellationToken cancellationToken)
    {
        var queues = $"{OrleansFiles.Streams}/*/*/?/*";
        var page = await Client.ReadPageAsync(queues, after: null, limit: 1, DoozerRead.Linearizable, cancellationToken);
        if (page is not { Entries.Length: 0, HasMore: false })
        {
            return false;
        }

        // At a later revision, a batch could have moved to a queue that was read as empty.
        var delayed = await FindNextDelayedAsync(DoozerRead.At(page.Revision), cancellationToken);
        return delayed.TrueForAll(batch => batch.Due > Clock.GetUtcNow());
    }

    // A silo reads the store's clock again when its next batch is rewritten. If that batch has just moved, its silo may have
    // judged the following ones by the earlier time.
    private async Task AnnounceTimeToStreamsAsync(CancellationToken cancellationToken)
    {
        var pending = await FindNextDelayedAsync(DoozerRead.Linearizable, cancellationToken);
        while (pending is [var batch, ..])
        {
            pending.RemoveAt(0);
            if (!await TryRewriteAsync(batch.Batch, cancellationToken))
            {
                var next = await FindNextDelayedAsync(DoozerRead.Linearizable, cancellationToken);
                pending.AddRange(next.Where(each => each.Root == batch.Root));
            }
        }
    }

    private async Task<bool> TryRewriteAsync(string path, CancellationToken cancellationToken) =>
        await Client.GetAsync(path, default, cancellationToken) is { } file
        && (await Client.If(path).IsAt(file.Revision).Set(path, file.Value).CommitAsync(cancellationToken)).Succeeded;

    /// <summary>Returns the first scheduled batch of each provider.</summary>
    private async Task<List<StreamPath>> FindNextDelayedAsync(DoozerRead read, CancellationToken cancellationToken)
    {
        var glob = $"{OrleansFiles.Streams}/*/*/{DelayedBatches.DirectoryName}/*/*";
        return await Client.WalkAsync(glob, read, cancellationToken)
            .Select(file => StreamPath.TryParse(file.Path))
            .Where(batch => batch is not null)
            .Select(batch => batch.GetValueOrDefault())
            .DistinctBy(batch => batch.Root)
            .ToListAsync(cancellationToken);
    }

    private async Task<List<StreamReport>> SurveyAsync(EncryptionKeys? keys, CancellationToken cancellationToken)
    {
        var survey = new StreamSurvey(file => TryDecode(file, keys), Clock.GetUtcNow());
        await foreach (var file in Client.WalkAsync(StreamSelector.All.Glob, DoozerRead.Linearizable, cancellationToken))
        {
            survey.Add(file);
        }

        return survey.Finish();
    }
}
