using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Serialization;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>Gives Orleans the parts of one provider: its queues, its publisher, and a reader for each agent.</summary>
internal sealed class StreamAdapter : IQueueAdapterFactory, IQueueAdapter, IQueueAdapterCache, IControllable, IDisposable
{
    private readonly ConcurrentDictionary<QueueId, QueueReader> _readers = [];
    private readonly HashRingBasedStreamQueueMapper _queues;
    private readonly StreamStore _store;
    private readonly Publisher _publisher;
    private readonly Serializer _serializer;
    private readonly ILogger _logger;
    private readonly int _maxAttempts;

    public StreamAdapter(IServiceProvider services, string name)
    {
        _store = services.GetRequiredKeyedService<StreamStore>(name);
        _queues = new(new HashRingStreamQueueMapperOptions { TotalQueueCount = StreamFiles.QueueCount }, name);
        _publisher = new(_store.Client, _store.Time);
        _serializer = services.GetRequiredService<Serializer>();
        _logger = services.GetRequiredService<ILogger<QueueReader>>();
        _maxAttempts = services.GetOptionsByName<DoozerStreamOptions>(name).MaxAttempts;
    }

    public string Name => _store.Provider;

    // Delivered events are deleted, so an old token would silently skip them.
    public bool IsRewindable => false;

    public StreamProviderDirection Direction => StreamProviderDirection.ReadWrite;

    public Task<IQueueAdapter> CreateAdapter() => Task.FromResult<IQueueAdapter>(this);

    public IQueueAdapterCache GetQueueAdapterCache() => this;

    public IStreamQueueMapper GetStreamQueueMapper() => _queues;

    // The cursors count failures. A failed batch must not end its subscription.
    public Task<IStreamFailureHandler> GetDeliveryFailureHandler(QueueId queueId) =>
        Task.FromResult<IStreamFailureHandler>(new NoOpStreamDeliveryFailureHandler());

    // At each start, an agent creates its cache and then its receiver.
    public IQueueCache CreateQueueCache(QueueId queueId)
    {
        var directory = DirectoryOf(queueId);
        var state = new QueueState(_store.Files, _maxAttempts, _serializer);
        var reader = new QueueReader(_store.Client, directory, state, _store.Time, new(_logger, directory, _store.Time));
        _readers[queueId] = reader;
        return reader;
    }

    public IQueueAdapterReceiver CreateReceiver(QueueId queueId) =>
        _readers.TryRemove(queueId, out var reader) ? reader : throw new InvalidOperationException(
            $"The queue {queueId} cannot be read, because Orleans did not create its cache first. Use a tested Orleans version.");

    public async Task QueueMessageBatchAsync<T>(
        StreamId streamId, IEnumerable<T> events, StreamSequenceToken? token, Dictionary<string, object>? requestContext)
    {
        if (token is not null)
        {
            throw new ArgumentException(
                "The events were not published, because Doozer assigns their sequence tokens. Pass no token.", nameof(token));
        }

        var file = BatchFile.Write(streamId, [.. events.Cast<object>()], requestContext, _serializer);
        await _publisher.AppendAsync(DirectoryOf(_queues.GetQueueForStream(streamId)), file).ConfigureAwait(false);
    }

    public Task<object?> ExecuteCommand(int command, object? arg)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(command, ClientLocationCheck.Command);
        return Task.FromResult<object?>(_store.Location);
    }

    public void Dispose() => _publisher.Dispose();

    private string DirectoryOf(QueueId queue) => _store.Files.QueueOf((int)queue.GetNumericId());
}
