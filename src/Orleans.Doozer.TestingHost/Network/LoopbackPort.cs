using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.TestingHost;

/// <summary>Listens on a free loopback port. It is cheap enough for each test to have its own, which a web host is not.</summary>
internal sealed partial class LoopbackPort : IDisposable
{
    private const int MaxAttempts = 1000;

    // Ports are used in turn, so that a client that outlives its test does not reach the next test's store.
    private static int _next = Random.Shared.Next(ushort.MaxValue);
    private readonly TcpListener _listener;
    private CancellationTokenSource _connections = new();
    private volatile bool _isDisposed;

    private LoopbackPort(TcpListener listener)
    {
        _listener = listener;
        Number = ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    public int Number { get; }

    public string Address => $"127.0.0.1:{Number}";

    /// <summary>Opens one port for each offset, from a base between <paramref name="first"/> and the last.</summary>
    public static LoopbackPort[] Open(int first, int last, params int[] offsets)
    {
        for (var attempt = 1; ; attempt++)
        {
            var number = first + (Interlocked.Increment(ref _next) % (last - first + 1));
            var listeners = Array.ConvertAll(offsets, offset => new TcpListener(IPAddress.Loopback, number + offset));
            try
            {
                Array.ForEach(listeners, listener => listener.Start());
                return Array.ConvertAll(listeners, listener => new LoopbackPort(listener));
            }
            catch (SocketException exception)
            {
                Array.ForEach(listeners, listener => listener.Dispose());
                if (attempt == MaxAttempts)
                {
                    throw new IOException(
                        $"the test cluster cannot listen on a loopback port from {first} to {last}: {exception.Message}; "
                        + "dispose of each cluster and store after its test",
                        exception);
                }
            }
        }
    }

    /// <summary>Copies both directions until one closes. Data waits for <paramref name="whenConnected"/>.</summary>
    public static async Task RelayAsync(Stream client, IDuplexPipe server, Func<Task> whenConnected, CancellationToken closed)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(closed);
        await Task.WhenAll(CopyAsync(client, server.Output.AsStream()), CopyAsync(server.Input.AsStream(), client));

        async Task CopyAsync(Stream from, Stream to)
        {
            try
            {
                var buffer = new byte[16 * 1024];
                while (await from.ReadAsync(buffer, ended.Token) is var length and > 0)
                {
                    await whenConnected().WaitAsync(ended.Token);
                    await to.WriteAsync(buffer.AsMemory(0, length), ended.Token);
                }
            }
            finally
            {
                await ended.CancelAsync();
            }
        }
    }

    /// <summary>Serves each connection until the handler returns or its token is canceled.</summary>
    public void Start(Func<NetworkStream, CancellationToken, Task> serve, ILogger logger) =>
        _ = EmptyContext.StartAsync(() => AcceptAsync(serve, logger));

    public void CloseConnections() => Interlocked.Exchange(ref _connections, new()).Cancel();

    public void Dispose()
    {
        _isDisposed = true;
        _listener.Dispose();
        _connections.Cancel();
    }

    private async Task AcceptAsync(Func<NetworkStream, CancellationToken, Task> serve, ILogger logger)
    {
        while (!_isDisposed)
        {
            try
            {
                _ = ServeAsync(await _listener.AcceptSocketAsync(), serve, logger);
            }
            catch (Exception exception) when (exception is SocketException || _isDisposed)
            {
                LogClosed(logger, Number, exception.Message);
                await Task.Delay(10);
            }
        }
    }

    private async Task ServeAsync(Socket socket, Func<NetworkStream, CancellationToken, Task> serve, ILogger logger)
    {
        try
        {
            socket.NoDelay = true;
            await using var stream = new NetworkStream(socket, ownsSocket: true);
            await serve(stream, Volatile.Read(ref _connections).Token);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // Either side may close at any time, and a node may stop while it serves.
            LogClosed(logger, Number, exception.Message);
        }
        finally
        {
            socket.Dispose();
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "A connection to port {Port} closed: {Reason}")]
    private static partial void LogClosed(ILogger logger, int port, string reason);
}
