using System.Diagnostics;
using System.Globalization;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>The command line of a child process that generates load.</summary>
internal sealed record LoadProgram(string File, params IReadOnlyList<string> Arguments)
{
    /// <summary>Gets this program. Tiered compilation is off, so the JIT optimizes each method at its first call and does not
    /// compete with the measurement afterward.</summary>
    public static LoadProgram Self { get; } = new(Path.Combine(AppContext.BaseDirectory, "Orleans.Doozer.Benchmarks"))
    {
        Variables = new Dictionary<string, string> { ["DOTNET_TieredCompilation"] = "0" },
    };

    /// <summary>Gets additional environment variables.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>Gets the filter for the names of the environment variables that the program inherits.</summary>
    public Func<string, bool> InheritsVariable { get; init; } = _ => true;

    /// <summary>Appends arguments, formatting numbers and durations as the load programs expect.</summary>
    public LoadProgram With(params object[] arguments) => this with { Arguments = [.. Arguments, .. arguments.Select(Format)] };

    /// <summary>Runs the program and parses its result.</summary>
    /// <exception cref="UsageException">The program failed.</exception>
    public async Task<LoadResult> MeasureAsync(CancellationToken cancellationToken) =>
        LoadReport.FromJson(await With("--json").RunAsync(cancellationToken))
        ?? throw new UsageException($"{this} printed no result");

    /// <summary>Runs the program and returns its standard output.</summary>
    /// <exception cref="UsageException">The program failed or did not exit within ten minutes.</exception>
    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        await using var process = Start();
        return await process.ReadToExitAsync(cancellationToken);
    }

    /// <summary>Starts a program that runs in the background, and waits until it prints "ready".</summary>
    /// <exception cref="UsageException">The program exited or did not get ready.</exception>
    public async Task<LoadProcess> StartAsync(CancellationToken cancellationToken)
    {
        var process = Start();
        try
        {
            var line = await process.ReadLineAsync(cancellationToken);
            return line == "ready" ? process : throw new UsageException($"{this} printed '{line}' instead of 'ready'");
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    public override string ToString() => string.Join(' ', Arguments.Prepend(Path.GetFileName(File)));

    private static string Format(object argument) => argument is TimeSpan time
        ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.###}s")
        : string.Create(CultureInfo.InvariantCulture, $"{argument}");

    private LoadProcess Start()
    {
        var start = new ProcessStartInfo(File, Arguments);
        foreach (var excluded in start.Environment.Keys.Where(key => !InheritsVariable(key)).ToList())
        {
            start.Environment.Remove(excluded);
        }

        foreach (var (name, value) in Variables)
        {
            start.Environment[name] = value;
        }

        return new LoadProcess(ToString(), start);
    }
}
