namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Three silos in separate processes, which can be killed and are observed through the register.</summary>
internal sealed class SiloProcesses : IDisposable
{
    private static readonly TimeSpan Timeout = 2 * TestTimes.Hang;
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-register-").FullName;
    private readonly int[] _ports = TestPorts.Take(9);
    private readonly ChildProcess?[] _running = new ChildProcess?[3];
    private readonly RegisterClient _client = new(TestTimes.Hang, TestTimes.Hang, TimeProvider.System);

    public void Start(int index)
    {
        var ports = _ports.Skip(index * 3).Take(3).Select(port => $"{port}");
        string[] attach = index == 0 ? [] : [Address(0)];
        string[] command =
            ["dotnet", typeof(Program).Assembly.Location, $"PROC{index}", Path.Combine(_root, $"{index}"), .. ports, .. attach];
        _running[index] = ChildProcess.StartWithLog($"{index}", command, _root);
    }

    public void Kill(int index) => _running[index]!.Kill();

    /// <summary>
    /// Waits until one silo's register reports the acceptor count and the expected status of each silo's newest generation.
    /// </summary>
    public async Task<TimeSpan> UntilAsync(int at, int acceptors, params SiloStatus[] expected)
    {
        var seen = "nothing";
        try
        {
            return await Wait.UntilAsync(
                async () =>
                {
                    var state = await ReadAsync(at);
                    var statuses = Enumerable.Range(0, 3).Select(index => state?.Rows.Values.Where(row => row.SiloName == $"PROC{index}")
                        .MaxBy(row => SiloAddress.FromParsableString(row.Silo).Generation)?.Status).ToList();
                    seen = $"{state?.Acceptors.Length} acceptors, statuses {string.Join(' ', statuses)}";
                    return state?.Acceptors.Length == acceptors && statuses.SequenceEqual(expected.Select(status => (int?)status));
                },
                $"the silos are {string.Join(", ", expected)}",
                Timeout);
        }
        catch (Exception exception)
        {
            throw new InvalidOperationException($"The register last reported {seen}. Logs: {Tails()}", exception);
        }
    }

    public void Dispose()
    {
        Array.ForEach(_running, process => process?.Dispose());
        _client.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private string Address(int index) => $"127.0.0.1:{_ports[index * 3]}";

    private async Task<RegisterState?> ReadAsync(int at)
    {
        try
        {
            return await _client.CallAsync(Address(at), "", new ReadRequest(), default) is ReadReply read ? read.State : null;
        }
        catch (IOException)
        {
            // The silo is still starting, or has no majority yet.
            return null;
        }
    }

    private string Tails() => string.Join('\n', _running.Select(process => process?.LogTail()));
}
