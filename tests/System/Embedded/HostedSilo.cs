using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>An application in this process that calls <c>UseEmbeddedDoozer</c>, with the warnings that Doozer logs.</summary>
internal sealed class HostedSilo : IAsyncDisposable
{
    private static readonly int[] PortOffsets =
        [NodePorts.WebOffset, NodePorts.SiloOffset, NodePorts.RegisterOffset, NodePorts.GatewayOffset];

    private readonly WarningLog _log = new();
    private readonly int _port;
    private IHost? _host;
    private bool _isRunning;

    public HostedSilo(
        int port, string directory, int[] peers, Action<ISiloBuilder>? configure = null, string? secret = null,
        Action<IServiceCollection>? before = null, bool isTemporary = true)
    {
        _port = port;
        Uri = $"doozer:?ca=127.0.0.1:{port}";
        Set("Orleans:Doozer:Address", $"127.0.0.1:{port}");
        Set("Orleans:Doozer:DataDirectory", directory);
        Set("Orleans:Doozer:Temporary", $"{isTemporary}");
        if (peers.Length > 0)
        {
            Set("Orleans:Doozer:Peers", string.Join(',', peers.Select(peer => $"127.0.0.1:{peer}")));
        }

        if (secret is not null)
        {
            Set("Orleans:Doozer:Secret", secret);
        }

        Builder.Logging.AddProvider(_log).SetMinimumLevel(LogLevel.None).AddFilter("Orleans.Doozer", LogLevel.Warning);
        before?.Invoke(Builder.Services);
        Builder.UseOrleans(silo =>
        {
            silo.UseEmbeddedDoozer()
                .Configure<DoozerClientOptions>(client => client.RequestTimeout = TestTimes.Hang)
                .Configure<ConnectionOptions>(connections => connections.OpenConnectionTimeout = TestTimes.Hang);
            configure?.Invoke(silo);
        });
    }

    public HostApplicationBuilder Builder { get; } = Host.CreateEmptyApplicationBuilder(null);

    public string Uri { get; }

    public IEnumerable<string> Warnings => _log.Lines;

    public IServiceProvider Services => Application.Services;

    public IDoozer Doozer => Services.GetRequiredService<IDoozer>();

    public NodeStatus Status => Services.GetRequiredService<IStoreNodes>().Get("default").Status;

    private IHost Application => _host ??= Builder.Build();

    public static int[] TakePorts(int count) => TestPorts.Take(count, PortOffsets);

    /// <summary>Lists every port that a node with this client port may listen on.</summary>
    public static IEnumerable<int> PortsOf(int port) => PortOffsets.Select(offset => port + offset).Prepend(port);

    public void Set(string key, string value) => Builder.Configuration.AddInMemoryCollection([new(key, value)]);

    public bool HasWarned(string text) => Warnings.Any(line => line.Contains(text, StringComparison.Ordinal));

    public async Task StartAsync()
    {
        await TestPorts.UntilFreeAsync(PortsOf(_port));
        await Task.Run(() => Application.StartAsync()).WaitAsync(TestTimes.Hang);
        _isRunning = true;
    }

    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _isRunning, false))
        {
            await Application.StopAsync(cancellationToken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        if (Interlocked.Exchange(ref _host, null) is IAsyncDisposable host)
        {
            await host.DisposeAsync();
        }

        _log.Dispose();
    }

    private sealed class WarningLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue(formatter(state, exception));

        public void Dispose()
        {
            // The lines stay readable.
        }
    }
}
