namespace Orleans.Doozer.SystemTests.Stops;

/// <summary>A process of <c>tests/Support/StoppingApplication</c>, and the events that it prints.</summary>
internal sealed class StopProcess(string name, string[] command, string directory) : IDisposable
{
    private const int Terminate = 15;

    // The processes are too short-lived to gain from optimized code. The delay before it is compiled is in hexadecimal.
    private static readonly Dictionary<string, string> Variables = new() { ["DOTNET_TC_CallCountingDelayMs"] = "FFFFF" };
    private readonly ChildProcess _child =
        ChildProcess.StartWithLog(name, Programs.StartInfo(command[0], command[1..], directory, environment: Variables));

    public string Name => name;

    public int ExitCode => _child.Process.ExitCode;

    public List<string> ReadEvents()
    {
        var log = Path.Combine(directory, $"{name}.log");
        if (!File.Exists(log))
        {
            return [];
        }

        return [.. File.ReadLines(log).Where(line => line.StartsWith('@')).Select(line => line[1..])];
    }

    public Task UntilAsync(string expected) =>
        _child.UntilAsync(() => ReadEvents().Contains(expected), $"{name} prints '{expected}'", TestTimes.Hang * 2);

    public void BeginStop() => _child.Process.Signal(Terminate);

    public void Kill() => _child.Kill();

    public Task WaitForExitAsync() => _child.Process.WaitForExitAsync().WaitAsync(TestTimes.Hang * 2);

    public void Dispose() => _child.Dispose();
}
