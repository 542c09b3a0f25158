using System.Globalization;
using System.Text;
using Doozer.Cli;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>Runs <c>doozer</c> in this process, and each offline command of <c>doozerd</c> in its own.</summary>
internal sealed class CommandRunner(string cluster, string scratch)
{
    /// <summary>Gets the usage of the <c>doozerd</c> processes so far.</summary>
    public Usage OfflineUsage { get; private set; }

    /// <summary>Returns a path for a file or directory that is deleted after the run.</summary>
    public string NewPath(string extension = "") => Path.Combine(scratch, $"{Guid.NewGuid():N}{extension}");

    /// <summary>Runs <c>doozer</c>, and returns the number of lines that it printed.</summary>
    public Task<int> RunAsync(params string[] arguments) => PipeAsync([], arguments);

    /// <summary>Runs <c>doozer</c>, and fails unless it prints at least this number of lines.</summary>
    public async Task PrintAsync(int lines, params string[] arguments) =>
        Trial.Require(Math.Min(await RunAsync(arguments), lines), lines);

    /// <summary>Runs <c>doozer</c> with a standard input, and returns the number of lines that it printed.</summary>
    public async Task<int> PipeAsync(byte[] input, params string[] arguments)
    {
        using var output = new LineCounter();
        await RunAsync(input, output, arguments, CancellationToken.None);
        return output.Lines;
    }

    /// <summary>Runs <c>doozer</c>, and returns its short output.</summary>
    public async Task<string> ReadAsync(params string[] arguments)
    {
        using var output = new MemoryStream();
        await RunAsync([], output, arguments, CancellationToken.None);
        return Encoding.UTF8.GetString(output.ToArray()).Trim();
    }

    /// <summary>Runs a command that does not exit, and interrupts it after a number of lines.</summary>
    public async Task FollowAsync(int lines, params string[] arguments)
    {
        using var interrupt = new CancellationTokenSource();
        using var output = new LineCounter();
        output.Written += () =>
        {
            if (output.Lines >= lines)
            {
                interrupt.Cancel();
            }
        };
        await RunAsync([], output, arguments, interrupt.Token);
    }

    /// <summary>Runs <c>doozerd</c> to its exit. <see cref="StartupHook"/> reports its usage.</summary>
    public async Task RunOfflineAsync(params string[] arguments)
    {
        var report = NewPath();
        var doozerd = new LoadProgram(DoozerdProgram.Find(null), arguments)
        {
            Variables = new Dictionary<string, string>
            {
                ["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location,
                [StartupHook.ReportVariable] = report,
            },
        };
        await doozerd.RunAsync(CancellationToken.None);
        long[] usage = [.. (await File.ReadAllLinesAsync(report)).Select(line => long.Parse(line, CultureInfo.InvariantCulture))];
        OfflineUsage += new Usage(CpuMs: usage[0], Bytes: usage[1], Requests: 0);
    }

    private async Task RunAsync(byte[] input, Stream output, string[] arguments, CancellationToken cancellationToken)
    {
        using var errors = new MemoryStream();
        var console = new CliConsole(new MemoryStream(input), output, errors) { SelfCommandLine = [Programs.BuiltDoozer] };
        var exitCode = await global::Doozer.Cli.Program.RunAsync(["-a", cluster, .. arguments], console, cancellationToken);
        if (exitCode != ExitCode.Success)
        {
            var error = Encoding.UTF8.GetString(errors.ToArray()).Trim();
            throw new InvalidOperationException($"'doozer {arguments[0]}' exited with {exitCode}: {error}");
        }
    }

    /// <summary>Discards the output, whose buffer would otherwise count as an allocation of the command.</summary>
    private sealed class LineCounter : MemoryStream
    {
        public event Action? Written;

        public int Lines { get; private set; }

        public override void Write(byte[] buffer, int offset, int count)
        {
            // In a derived class, MemoryStream passes all its writes to this overload.
            Lines += buffer.AsSpan(offset, count).Count((byte)'\n');
            Written?.Invoke();
        }
    }
}
