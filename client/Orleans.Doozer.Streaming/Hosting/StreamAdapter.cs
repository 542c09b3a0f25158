using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Serialization;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>Gives Orleans the parts of one provider: its queues, its publisher, and a reader for each agent.</summary>
internal sealed class StreamAdapter : IQueueAdapterFactory, IQueueAdapter, IControllable, IDisposable
{
    private readonly IServiceProvider _services;
    private readonly HashRingBasedStreamQueueMapper _queues;
    private readonly StreamStore _store;
    private readonly StreamEncryption _encryption;
    private readonly Publisher _publisher;
    private readonly Serializer _serializer;
    private volatile SubscriptionFinder? _unrecordedSubscribers;

    public StreamAdapter(IServiceProvider services, string name)
    {
        _services = services;
        _store = services.GetRequiredKeyedService<StreamStore>(name);
        _encryption = services.GetRequiredKeyedService<StreamEncryption>(name);
        _unrecordedSubscribers = services.GetKeyedService<SubscriptionFinder>(name);
        _queues = new(new HashRingStreamQueueMapperOptions { TotalQueueCount = StreamFiles.QueueCount }, name);
        _publisher = new(_store.Client, _store.Time);
        _serializer = services.GetRequiredService<Serializer>();
    }

    public string Name => _store.Provider;

    public StreamStore Store => _store;

    public StreamEncryption Encryption => _encryption;

    public Publisher Publisher => _publisher;

    // Delivered events are deleted, so an old token would silently skip them.
    public bool IsRewindable => false;

    public StreamProviderDirection Direction => StreamProviderDirection.ReadWrite;

    public Task<IQueueAdapter> CreateAdapter()
    {
        _store.Keys.RequireKey(Name);
        return Task.FromResult<IQueueAdapter>(this);
    }

    // The agents get no batches, so they need no cache and have no failures.
    public IQueueAdapterCache GetQueueAdapterCache() => null!;

    public Task<IStreamFailureHandler> GetDeliveryFailureHandler(QueueId queueId) =>
        Task.FromResult<IStreamFailureHandler>(new NoOpStreamDeliveryFailureHandler());

    public IStreamQueueMapper GetStreamQueueMapper() => _queues;

    public IQueueAdapterReceiver CreateReceiver(QueueId queueId) =>
        new QueueReader(_services, _store, (int)queueId.GetNumericId());

    public async Task QueueMessageBatchAsync<T>(
        StreamId streamId, IEnumerable<T> events, StreamSequenceToken? token, Dictionary<string, object>? requestContext)
    {
        StateCommit.RejectPlainPublication();
        if (token is not null)
        {
            throw new ArgumentException(
                "The events were not published, because Doozer assigns their sequence tokens. Pass no token.", nameof(token));
        }

        List<object> items = [.. events.Cast<object>()];
        using var span = StreamTracing.StartSend(Name, streamId, items.Count);
        try
        {
            var revision = await AppendAsync(CreateBatch(streamId, items, requestContext)).ConfigureAwait(false);
            span?.SetBatchId(revision);
        }
        catch (Exception exception)
        {
            span?.SetFailed(exception);
            throw;
        }
    }

    /// <summary>Serializes the batch of a plain publication or of a commit.</summary>
    public OutgoingBatch CreateBatch(StreamId stream, List<object> events, Dictionary<string, object>? requestContext)
    {
        if (events.Exists(static item => item is null))
        {
            throw new ArgumentException(
                "The events were not published, because one is null, which no handler can receive. Publish an object instead.",
                nameof(events));
        }

        var queue = (int)_queues.GetQueueForStream(stream).GetNumericId();
        var cause = HandlerRoom.TakeBatch(requestContext);
        var file = BatchFile.Write(stream, events, StreamTracing.AddCurrentSpan(requestContext), _serializer);
        return new(this, queue, file, cause);
    }

    /// <summary>Does what must precede each append, and returns the marker for which its batches must be encoded.</summary>
    public async ValueTask<EncryptionMarker> PrepareAppendAsync()
    {
        // The reader of a new silo's first events may not know that silo's classes yet.
        if (_unrecordedSubscribers is { } subscribers)
        {
            await subscribers.RecordImplicitSubscribersAsync().ConfigureAwait(false);
            _unrecordedSubscribers = null;
        }

        return await _encryption.GetMarkerAsync().ConfigureAwait(false);
    }

    public async Task<object?> ExecuteCommand(int command, object? arg)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(command, ClientLocationCheck.Command);
        if (arg is SiloSurvey.Question)
        {
            return _services.GetRequiredKeyedService<SiloSurvey>(Name).OwnRole.ToString();
        }

        if (arg is long delivery)
        {
            return _services.GetRequiredService<DeliveryTable>().CountHandledFollowers(delivery);
        }

        if (arg is string[] withdrawn)
        {
            _services.GetRequiredKeyedService<Withdrawals>(Name).Add(withdrawn);
            return null;
        }

        // A client that starts together with the first silo must not publish before it can see that the provider encrypts.
        await _encryption.GetMarkerAsync().ConfigureAwait(false);
        return _store.Location;
    }

    public void Dispose() => _publisher.Dispose();

    private async Task<Revision> AppendAsync(OutgoingBatch batch)
    {
        var queue = _store.Files.QueueOf(batch.Queue);
        var tries = 0;
        while (true)
        {
            var marker = await PrepareAppendAsync().ConfigureAwait(false);
            var file = _encryption.Encode(batch.Plain, marker);
            var condition = _encryption.ConditionOf(marker);
            if (await _publisher.TryAppendAsync(queue, file, condition, batch.Cause).ConfigureAwait(false) is { } revision)
            {
                return revision;
            }

            _encryption.Forget(marker);
            _encryption.CountChange(ref tries);
        }
    }
}
