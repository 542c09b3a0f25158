using System.Net;
using System.Net.Sockets;

namespace Doozer.Cli.Tests.Support;

/// <summary>A scripted loopback server: the nth connection runs the nth script.</summary>
internal sealed class ScriptedPeer : IAsyncDisposable
{
    private readonly TcpListener listener;
    private readonly CancellationTokenSource stop = new();
    private readonly Task serving;
    private int connections;

    internal ScriptedPeer(params Func<PeerConnection, Task>[] scripts)
        : this(port: 0, scripts)
    {
    }

    internal ScriptedPeer(int port, params Func<PeerConnection, Task>[] scripts)
    {
        listener = new(IPAddress.Loopback, port);
        listener.Start();
        Address = listener.LocalEndpoint.ToString()!;
        serving = ServeAsync(scripts);
    }

    /// <summary>Whether the peer emulates the original doozerd (2011), which lacks the newer verbs.</summary>
    internal bool IsOld { get; init; } = true;

    /// <summary>
    /// Whether the peer answers keepalives without involving its script. A keepalive is a SELF request, so tests of keepalives,
    /// of paused nodes and of <c>doozer self</c> turn this off.
    /// </summary>
    internal bool AnswersKeepAlives { get; init; } = true;

    internal string Address { get; }

    internal string Uri => $"doozer:?ca={Address}";

    /// <summary>The number of accepted connections.</summary>
    internal int Connections => Volatile.Read(ref connections);

    /// <summary>Returns the address of a port with no listener.</summary>
    internal static string DeadAddress() => $"127.0.0.1:{TestPorts.Take()}";

    /// <summary>Creates a peer that answers every request on every connection with the same function.</summary>
    internal static ScriptedPeer Answering(Func<Orleans.Doozer.Protocol.Request, Orleans.Doozer.Protocol.Response> answer) =>
        new(connection => connection.AnswerAllAsync(answer));

    /// <summary>Stops listening, so that new connections are refused.</summary>
    internal void StopListening() => listener.Stop();

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        listener.Stop();
        await serving;
        stop.Dispose();
    }

    // A failed expectation inside a script is thrown here, when the test disposes the peer.
    private async Task ServeAsync(Func<PeerConnection, Task>[] scripts)
    {
        var running = new List<Task>();
        try
        {
            while (true)
            {
                Socket socket = await listener.AcceptSocketAsync(stop.Token);
                socket.NoDelay = true;
                int index = Interlocked.Increment(ref connections) - 1;
                running.Add(RunAsync(scripts[Math.Min(index, scripts.Length - 1)], socket));
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or SocketException or InvalidOperationException)
        {
            // The listener was stopped. InvalidOperationException means that it stopped between two accepts.
        }

        await Task.WhenAll(running);
    }

    private async Task RunAsync(Func<PeerConnection, Task> script, Socket socket)
    {
        using var connection = new PeerConnection(socket, IsOld, AnswersKeepAlives, stop.Token);
        try
        {
            await script(connection);
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            // The client disconnected, or the test completed.
        }
    }
}
