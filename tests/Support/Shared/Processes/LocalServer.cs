using System.Net;
using System.Net.Sockets;

namespace Orleans.Doozer.Testing;

/// <summary>Another product's server on loopback, with a temporary directory. Disposing it kills the server.</summary>
internal sealed class LocalServer : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("doozer-server-").FullName;
    private ChildProcess? _process;

    public int Port { get; } = TestPorts.Take();

    /// <summary>Starts a Redis that keeps its data in memory.</summary>
    public static Task<LocalServer> StartRedisAsync() =>
        StartAsync(port => ["redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--save", ""]);

    /// <summary>Starts a server, and waits until it listens.</summary>
    public static async Task<LocalServer> StartAsync(Func<int, string[]> command, Dictionary<string, string>? variables = null)
    {
        var server = new LocalServer();
        try
        {
            server._process = ChildProcess.StartWithLog("server", command(server.Port), server._home, variables);
            await Wait.UntilAsync(() => server.ListensAsync(server._process), $"{command(server.Port)[0]} listens");
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _process?.Dispose();
        Directory.Delete(_home, recursive: true);
    }

    private async Task<bool> ListensAsync(ChildProcess process)
    {
        if (process.HasExited)
        {
            throw new InvalidOperationException($"The server exited. Is it installed?\n{process.LogTail()}");
        }

        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
