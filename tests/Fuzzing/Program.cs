using System.Diagnostics;
using System.Globalization;

namespace Orleans.Doozer.Fuzzing;

/// <summary>Sends millions of mutated frames to each listener. See README.md.</summary>
internal static class Program
{
    private const long UsualFrames = 10_000_000;

    // This allows for caches filling up. A leak of one byte per connection eventually exceeds it.
    private const long MaxGrowth = 16 << 20;

    private static readonly TimeSpan InputTimeout = TimeSpan.FromSeconds(50);

    private static readonly Dictionary<string, Func<ITarget>> Targets = new()
    {
        ["gateway"] = () => new GatewayTarget(),
        ["register"] = () => new RegisterTarget(),
        ["web"] = () => new WebTarget(),
    };

    public static int Main(string[] args) => new InstrumentedCode().Find<Func<string[], int>>(typeof(Program), nameof(Run))(args);

    /// <summary>Runs the program in the instrumented context.</summary>
    public static int Run(string[] args)
    {
        Coverage.Attach();
        var names = args is [] or ["all", ..] ? [.. Targets.Keys] : args[..1];
        var frames = args.Length > 1 ? long.Parse(args[1], CultureInfo.InvariantCulture) : UsualFrames;
        var seed = args.Length > 2 ? int.Parse(args[2], CultureInfo.InvariantCulture) : 1;
        if (!names.All(Targets.ContainsKey))
        {
            Console.Error.WriteLine("usage: [all | gateway | register | web] [frames] [seed]");
            return 2;
        }

        return names.Select(name => Search(name, frames, seed)).ToList().Contains(false) ? 1 : 0;
    }

    private static bool Search(string name, long frames, int seed)
    {
        var search = new Search(Targets[name](), seed);
        var clock = Stopwatch.StartNew();
        using var watch = new Timer(_ => Tell(name, search, clock), null, TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1));
        var problem = search.SendSeeds() ?? search.SendChanged(frames / 20);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        problem ??= search.SendChanged(frames);
        Tell(name, search, clock);
        search.Forget();
        var after = GC.GetTotalMemory(forceFullCollection: true);
        problem ??= after > before + MaxGrowth ? "the listener leaks memory" : "no problem";
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"{name}: {before / 1e6:0.0} MB in use after a twentieth of the frames, {after / 1e6:0.0} MB at the end; {problem}"));
        return problem == "no problem";
    }

    private static void Tell(string name, Search search, Stopwatch clock)
    {
        if (search.Elapsed > InputTimeout)
        {
            Environment.FailFast($"{name} hangs on this input: {search.Current}");
        }

        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{name}: {search.Frames:N0} frames on {search.Connections:N0} connections, {search.Edges:N0} edges, {clock.Elapsed.TotalSeconds:0} s"));
    }
}
