using System.Diagnostics;
using System.Globalization;

namespace Orleans.Doozer.SystemTests.Application;

/// <summary>Runs an <see cref="Instance"/> as a child process and collects its output.</summary>
internal sealed class InstanceProcess : IDisposable
{
    private readonly ChildProcess _process;
    private readonly Lock _lock = new();
    private readonly List<Line> _lines = [];

    public InstanceProcess(string cluster, TimeSpan lease, bool isTcp)
    {
        Address = $"http://127.0.0.1:{TestPorts.Take()}";

        // This starts the current assembly's executable, regardless of the test host.
        var start = Programs.StartInfo(
            Path.ChangeExtension(typeof(Instance).Assembly.Location, null),
            [
                "instance", "--uri", cluster, "--address", Address, "--tcp", $"{isTcp}",
                "--lease", lease.TotalSeconds.ToString(CultureInfo.InvariantCulture),
            ],
            Path.GetTempPath());
        _process = ChildProcess.Start(start, (_, line) => Read(line), line => Read($"error 0 {line}"));
    }

    public string Address { get; }

    /// <summary>Gets the time when the process was killed, or null while it runs.</summary>
    public long? Killed { get; private set; }

    /// <summary>Gets the output so far.</summary>
    public IReadOnlyList<Line> Lines
    {
        get
        {
            lock (_lock)
            {
                return [.. _lines];
            }
        }
    }

    /// <summary>Returns the last value printed for an event, or null if there is none.</summary>
    public string? Last(string what) => Lines.LastOrDefault(line => line.What == what)?.Value;

    /// <summary>Kills the process with SIGKILL.</summary>
    public async Task KillAsync()
    {
        Killed = Stopwatch.GetTimestamp();
        await _process.KillAsync();
    }

    public void Dispose() => _process.Dispose();

    private void Read(string line)
    {
        if (line.Split(' ', 3) is [var what, var time, var value])
        {
            lock (_lock)
            {
                _lines.Add(new(what, long.Parse(time, CultureInfo.InvariantCulture), value));
            }
        }
    }

    /// <summary>An event that an instance printed.</summary>
    internal sealed record Line(string What, long Time, string Value);
}
