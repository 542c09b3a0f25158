using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Streams;

/// <summary>Starts three NATS servers with JetStream. With their default settings, they acknowledge a write before they sync it.</summary>
internal static class JetStreamServers
{
    public const int Count = 3;

    // The leader places no stream until the other servers have reported their capacity, and no server logs that.
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(8);

    /// <summary>Starts the servers, adds them to a list that the caller disposes, and returns their URLs.</summary>
    public static async Task<string> StartAsync(string home, List<ChildProcess> servers, CancellationToken cancellationToken)
    {
        var program = Executables.FindOnPath("nats-server")
            ?? throw new UsageException("nats-server is not on the PATH; install 2.10 or later, or omit jetstream from --systems");
        var clientPorts = TestPorts.Take(Count);
        var routePorts = TestPorts.Take(Count);
        for (var i = 0; i < Count; i++)
        {
            var data = Directory.CreateDirectory(Path.Combine(home, $"nats{i}")).FullName;
            string[] command =
            [
                program, "--name", $"n{i}", "--addr", "127.0.0.1", "--port", $"{clientPorts[i]}", "--jetstream", "--store_dir", data,
                "--cluster_name", "bench", "--cluster", UrlOf(routePorts[i]), "--routes", string.Join(',', routePorts.Select(UrlOf)),
            ];
            servers.Add(ChildProcess.StartWithLog("nats", command, data));
        }

        await servers[^1].UntilAsync(
            () => servers.Exists(server => server.LogTail().Contains("metadata leader", StringComparison.Ordinal)), "a leader");
        await Task.Delay(ReportTime, cancellationToken);
        return string.Join(',', clientPorts.Select(UrlOf));
    }

    private static string UrlOf(int port) => $"nats://127.0.0.1:{port}";
}
