using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Serialization;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>Gives Orleans the parts of one provider: its queues, its publisher, and a reader for each agent.</summary>
internal sealed class StreamAdapter : IQueueAdapterFactory, IQueueAdapter, IControllable, IDisposable
{
    // The setting changes a few times in a provider's life, so more tries indicate a fault.
    private const int MaxEncryptionChanges = 5;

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
        if (token is not null)
        {
            throw new ArgumentException(
                "The events were not published, because Doozer assigns their sequence tokens. Pass no token.", nameof(token));
        }

        using var span = StreamTracing.StartSend(Name, streamId);
        var batch = BatchFile.Write(streamId, [.. events.Cast<object>()], StreamTracing.AddCurrentSpan(requestContext), _serializer);
        var queue = _store.Files.QueueOf((int)_queues.GetQueueForStream(streamId).GetNumericId());

        // The reader of a new silo's first events may not know that silo's classes yet.
        if (_unrecordedSubscribers is { } subscribers)
        {
            await subscribers.RecordImplicitSubscribersAsync().ConfigureAwait(false);
            _unrecordedSubscribers = null;
        }

        await AppendAsync(queue, batch).ConfigureAwait(false);
    }

    public async Task<object?> ExecuteCommand(int command, object? arg)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(command, ClientLocationCheck.Command);
        if (arg is SiloSurvey.Question)
        {
            return _services.GetRequiredKeyedService<SiloSurvey>(Name).OwnRole.ToString();
        }

        // A client that starts together with the first silo must not publish before it can see that the provider encrypts.
        await _encryption.GetMarkerAsync().ConfigureAwait(false);
        return _store.Location;
    }

    public void Dispose() => _publisher.Dispose();

    private async Task AppendAsync(string queue, byte[] batch)
    {
        for (var changes = 0; changes < MaxEncryptionChanges; changes++)
        {
            var marker = await _encryption.GetMarkerAsync().ConfigureAwait(false);
            var condition = new DoozerCompare(_store.Files.EncryptionMarker, CompareKind.At, marker.Revision);
            if (await _publisher.TryAppendAsync(queue, _encryption.Encode(batch, marker), condition).ConfigureAwait(false))
            {
                return;
            }

            _encryption.Forget(marker);
        }

        throw new DoozerUnavailableException(
            $"the events were not published: {_store.Files.EncryptionMarker} keeps changing; give all silos the same encryption "
            + "settings, and try again");
    }
}
