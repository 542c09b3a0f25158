using System.Diagnostics;
using System.Reflection;
using System.Text;

namespace Orleans.Doozer.Testing;

/// <summary>Locates the programs under test and runs short-lived ones.</summary>
internal static class Programs
{
    /// <summary>Gets the build configuration: Release or Debug.</summary>
    public static string Configuration { get; } =
        typeof(Programs).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;

    /// <summary>The server in the build output, which always runs under the JIT.</summary>
    public static string BuiltDoozerd { get; } = Find("silo", "doozerd");

    /// <summary>Gets the published server named in the environment, or else the one in the build output.</summary>
    public static string Doozerd { get; } = Environment.GetEnvironmentVariable("DOOZER_TEST_DOOZERD") ?? BuiltDoozerd;

    /// <summary>The command line client in the build output, which always runs under the JIT.</summary>
    public static string BuiltDoozer { get; } = Find("client/Doozer.Cli", "doozer");

    /// <summary>The command line client.</summary>
    public static string Doozer { get; } = Environment.GetEnvironmentVariable("DOOZER_TEST_DOOZER") ?? BuiltDoozer;

    /// <summary>The sample application.</summary>
    public static string Shop { get; } = Find("client/Samples/Shop", "shop");

    /// <summary>README's first command.</summary>
    public static string Demo { get; } = Find("client/Samples/Demo", "demo");

    /// <summary>The sample application with the store inside its silos.</summary>
    public static string EmbeddedSample { get; } = Find("client/Samples/EmbeddedSilo", "orders");

    /// <summary>The Orleans client of that sample.</summary>
    public static string EmbeddedSampleClient { get; } = Find("client/Samples/EmbeddedSilo.Client", "orders-client");

    /// <summary>The sample application that moves from Redis to embedded silos.</summary>
    public static string MigrationSample { get; } = Find("client/Samples/Migration", "carts");

    /// <summary>A silo that embeds the store with the individual calls.</summary>
    public static string Orders { get; } = Find("tests/Support/OrdersSilo", "orders-silo");

    /// <summary>A silo with streams and each kind of subscription.</summary>
    public static string StreamsSilo { get; } = Find("tests/Support/StreamsSilo", "streams-silo");

    /// <summary>The application whose stops are compared between releases.</summary>
    public static string StoppingApplication { get; } = Find("tests/Support/StoppingApplication", "stopping-application");

    /// <summary>Runs a program to completion.</summary>
    public static async Task<ProgramResult> RunAsync(
        string program, string[] arguments, string input = "", string? uri = null, IReadOnlyDictionary<string, string>? environment = null, int seconds = 60)
    {
        using var process = Start(program, arguments, Path.GetTempPath(), uri, environment);
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        try
        {
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program exited without reading its input. The caller checks its exit code and output.
        }

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw new TimeoutException($"{Path.GetFileName(program)} {string.Join(' ', arguments)} did not exit within {seconds} s");
        }

        if (program == Doozerd)
        {
            NativeCode.RequireComplete(await error, []);
        }

        return new ProgramResult(process.ExitCode, await output, await error);
    }

    public static Process Start(
        string program, IEnumerable<string> arguments, string directory, string? uri = null, IReadOnlyDictionary<string, string>? environment = null) =>
        Process.Start(StartInfo(program, arguments, directory, uri, environment))
            ?? throw new InvalidOperationException($"{program} did not start");

    /// <summary>Describes a process with redirected streams, and without this process's <c>DOOZER_*</c> variables.</summary>
    public static ProcessStartInfo StartInfo(
        string program, IEnumerable<string> arguments, string directory, string? uri = null,
        IReadOnlyDictionary<string, string>? environment = null)
    {
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            WorkingDirectory = directory,
        };
        foreach (var argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }

        // The programs under test must not inherit this process's settings.
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("DOOZER_", StringComparison.Ordinal)).ToList())
        {
            start.Environment.Remove(name);
        }

        // The test runner asks the runtime for a dump of a crashed test. Programs that crash on purpose must not write one.
        start.Environment.Remove("COMPlus_DbgEnableMiniDump");

        if (uri is not null)
        {
            start.Environment["DOOZER_URI"] = uri;
        }

        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        return start;
    }

    /// <summary>Gets the repository root.</summary>
    public static string Root { get; } = FindRoot();

    private static string Find(string project, string name) =>
        Path.Combine(FindRoot(), project, "bin", Configuration, "net11.0", name);

    private static string FindRoot()
    {
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (directory is not null && !File.Exists(Path.Combine(directory.FullName, "Orleans.Doozer.sln")))
        {
            directory = directory.Parent;
        }

        return directory!.FullName;
    }
}

/// <summary>The exit code and output of a program.</summary>
internal sealed record ProgramResult(int ExitCode, string Output, string Error);
