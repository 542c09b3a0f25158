using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using NATS.Client.Core;
using Orleans.Configuration;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Doozer.Benchmarks.Servers;
using Orleans.Providers.Streams.Common;
using Orleans.Streaming.NATS;
using Orleans.Streaming.NATS.Hosting;
using Orleans.Streams;

namespace Orleans.Doozer.Benchmarks.Streams;

/// <summary>Measures 64 implicitly subscribed streams in eight queues, from inside the silos' process.</summary>
internal sealed class StreamWorkload
{
    public const string Memory = "RSS of the three silos (MiB)";

    private const int Streams = 64;
    private const int BodyBytes = 200;
    private const int PacedRate = 250;

    // Producers stay at most this far ahead, so that a run measures delivery instead of publishing.
    private const int MaxLead = 4_000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxDrainTime = TimeSpan.FromMinutes(2);

    private readonly Deliveries _deliveries = new();
    private readonly ProviderSilos _silos;
    private readonly CancellationToken _cancellation;
    private int _published;
    private int _nextStream;

    public StreamWorkload(ProviderSystem system, string connection, string home, CancellationToken cancellationToken)
    {
        _cancellation = cancellationToken;

        // NATS has no providers for membership and state.
        var (store, location) = system == ProviderSystem.JetStream ? (ProviderSystem.Embedded, home) : (system, connection);
        _silos = new(store, location, StateForm.Default) { Configure = silo => AddStreams(silo, system, connection) };
    }

    public Dictionary<string, double> Results { get; } = [];

    public async Task StartAsync()
    {
        await _silos.StartAsync(_cancellation);
        await RunAsync(PublishAsync);
    }

    /// <summary>Publishes events to some streams in turn, and returns the time until the last delivery.</summary>
    public Task<TimeSpan> PublishAsync(int events, int streams)
    {
        var left = events;
        return RunAsync(async publisher =>
        {
            while (Interlocked.Decrement(ref left) >= 0)
            {
                while (_published - _deliveries.Count > MaxLead)
                {
                    await Task.Delay(PollInterval, _cancellation);
                }

                await PublishFromAsync(publisher, Interlocked.Increment(ref _nextStream) % streams);
            }
        });
    }

    /// <summary>Measures after a warm-up of twice the duration, during which the JIT compiler competes with the silos.</summary>
    public async Task MeasureLoadAsync(TimeSpan duration)
    {
        await SaturateAsync(2 * duration);
        var elapsed = await SaturateAsync(duration);
        Results["Delivered (events/s)"] = _deliveries.Count / elapsed.TotalSeconds;
        Results[Memory] = UsageMeter.ReadMemoryMb(Environment.ProcessId);

        await PaceAsync(duration / 2);
        await PaceAsync(duration);
        double[] latencies = [.. _deliveries.Order()];
        Results[$"p50 at {PacedRate} events/s (ms)"] = latencies[latencies.Length / 2];
        Results[$"p99 at {PacedRate} events/s (ms)"] = latencies[latencies.Length * 99 / 100];
    }

    /// <summary>Measures the process with stopped agents, and then with running ones. Each period has two rescans.</summary>
    public async Task MeasureIdleAsync()
    {
        var period = TimeSpan.FromSeconds(20);
        var doozer = _silos.ServicesOf(0).GetRequiredService<IDoozer>();
        await Task.Delay(period / 2, _cancellation);
        var before = await doozer.RevisionAsync(cancellationToken: _cancellation);
        var running = await MeasureCpuAsync(period);
        var after = await doozer.RevisionAsync(cancellationToken: _cancellation);
        await CommandAsync(PersistentStreamProviderCommand.StopAgents);
        var stopped = await MeasureCpuAsync(period);

        Results["Idle, CPU with running agents (% of a core)"] = running;
        Results["Idle, CPU with stopped agents (% of a core)"] = stopped;
        Results["Idle, revisions"] = after.Value - before.Value;
    }

    /// <summary>Publishes while the agents are stopped, and measures from their start to the last delivery.</summary>
    public async Task MeasureBacklogsAsync()
    {
        await DrainAsync(30_000);
        foreach (var events in (int[])[10_000, 100_000])
        {
            var elapsed = await DrainAsync(events);
            Results[$"Backlog of {events:N0}, drained in (s)"] = elapsed.TotalSeconds;
        }
    }

    private void AddStreams(ISiloBuilder silo, ProviderSystem system, string connection)
    {
        silo.Services.AddSingleton(_deliveries);
        if (system == ProviderSystem.Embedded)
        {
            silo.AddDoozerStreams(SubscriberGrain.Provider).AddDoozerGrainStorage("PubSubStore");
            return;
        }

        if (system == ProviderSystem.JetStream)
        {
            AddJetStream(silo, connection);
            return;
        }

        silo.AddAdoNetGrainStorage("PubSubStore", sql => (sql.Invariant, sql.ConnectionString) = ("Npgsql", connection))
            .AddAdoNetStreams(SubscriberGrain.Provider, sql => (sql.Invariant, sql.ConnectionString) = ("Npgsql", connection))
            .Services.Configure<HashRingStreamQueueMapperOptions>(SubscriberGrain.Provider, queues => queues.TotalQueueCount = 8);
    }

    private static void AddJetStream(ISiloBuilder silo, string urls)
    {
        silo.AddDoozerGrainStorage("PubSubStore").AddNatsStreams(SubscriberGrain.Provider, (NatsOptions nats) =>
        {
            nats.StreamName = SubscriberGrain.Provider;
            nats.NumReplicas = JetStreamServers.Count;
            nats.NatsClientOptions = NatsOpts.Default with { Url = urls };

            // This also limits the unacknowledged events of a queue. With the default of 100, deliveries stall for 30 s.
            nats.BatchSize = 5 * MaxLead;
        });
        silo.Services.Configure<StreamPullingAgentOptions>(
            SubscriberGrain.Provider, agent => agent.GetQueueMsgsTimerPeriod = TimeSpan.FromMilliseconds(10));
    }

    private Task<TimeSpan> SaturateAsync(TimeSpan duration)
    {
        var clock = Stopwatch.StartNew();
        return RunAsync(async stream =>
        {
            while (clock.Elapsed < duration)
            {
                await (_published - _deliveries.Count > MaxLead ? Task.Delay(PollInterval, _cancellation) : PublishAsync(stream));
            }
        });
    }

    // Each stream publishes at random times, so that no period coincides with that of an agent.
    private Task<TimeSpan> PaceAsync(TimeSpan duration)
    {
        var clock = Stopwatch.StartNew();
        return RunAsync(async stream =>
        {
            var random = new Random(stream);
            for (var due = NextPause(); due < duration; due += NextPause())
            {
                await Task.Delay(TimeSpan.FromTicks(Math.Max(0, (due - clock.Elapsed).Ticks)), _cancellation);
                await PublishAsync(stream);
            }

            TimeSpan NextPause() => TimeSpan.FromSeconds(2.0 * Streams / PacedRate * random.NextDouble());
        });
    }

    private async Task<TimeSpan> DrainAsync(int events)
    {
        await CommandAsync(PersistentStreamProviderCommand.StopAgents);
        _deliveries.Clear();
        _published = 0;
        await Parallel.ForAsync(
            0, events, new ParallelOptions { MaxDegreeOfParallelism = 4 * Streams, CancellationToken = _cancellation },
            async (number, _) => await PublishAsync(number % Streams));

        var clock = Stopwatch.StartNew();
        await CommandAsync(PersistentStreamProviderCommand.StartAgents);
        await WaitForDeliveriesAsync();
        return clock.Elapsed;
    }

    /// <summary>Runs a producer for each stream, and returns the time until the last delivery.</summary>
    private async Task<TimeSpan> RunAsync(Func<int, Task> produceAsync)
    {
        _deliveries.Clear();
        _published = 0;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, Streams).Select(produceAsync));
        await WaitForDeliveriesAsync();
        return clock.Elapsed;
    }

    private Task PublishAsync(int stream) => PublishFromAsync(publisher: stream, stream);

    private async Task PublishFromAsync(int publisher, int stream)
    {
        await _silos.ServicesOf(publisher).GetRequiredKeyedService<IStreamProvider>(SubscriberGrain.Provider)
            .GetStream<TimedEvent>(SubscriberGrain.Namespace, $"{stream}")
            .OnNextAsync(new(Stopwatch.GetTimestamp(), new byte[BodyBytes]));
        Interlocked.Increment(ref _published);
    }

    private async Task WaitForDeliveriesAsync()
    {
        var clock = Stopwatch.StartNew();
        while (_deliveries.Count < _published)
        {
            if (clock.Elapsed > MaxDrainTime)
            {
                throw new UsageException($"{_published - _deliveries.Count} of {_published} events were not delivered");
            }

            await Task.Delay(PollInterval, _cancellation);
        }
    }

    private async Task<double> MeasureCpuAsync(TimeSpan period)
    {
        var before = UsageMeter.ReadCpuTime(Environment.ProcessId);
        await Task.Delay(period, _cancellation);
        return 100 * (UsageMeter.ReadCpuTime(Environment.ProcessId) - before) / period;
    }

    private async Task CommandAsync(PersistentStreamProviderCommand command) =>
        await _silos.ServicesOf(0).GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0)
            .SendControlCommandToProvider<PersistentStreamProvider>(SubscriberGrain.Provider, (int)command);
}
