using System.Globalization;
using System.Security.Cryptography;
using Orleans.Doozer.Benchmarks.Compare;

namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>Measures the first state writes of three new processes of the project <c>ColdSilo</c>.</summary>
internal sealed class ColdRun(string program, ProviderSystem system, string connection, TimeSpan duration)
{
    private readonly int[] _ports = TestPorts.Take(ProviderSilos.Count, 5_000, 10_000, 15_000, 20_000);
    private readonly string _secret = RandomNumberGenerator.GetHexString(64, lowercase: true);

    public async Task<Sample> MeasureAsync(CancellationToken cancellationToken)
    {
        var silos = new LoadProcess?[_ports.Length];
        try
        {
            // The silos wait for each other, so they start together, and one failure cancels the other starts.
            var together = new ParallelOptions { MaxDegreeOfParallelism = silos.Length, CancellationToken = cancellationToken };
            await Parallel.ForAsync(
                0, silos.Length, together, async (silo, token) => silos[silo] = await CommandOf(_ports[silo]).StartAsync(token));
            var rates = await Task.WhenAll(silos.Select(silo => silo!.AskAsync("write", cancellationToken)));
            var total = rates.Sum(rate => double.Parse(rate, CultureInfo.InvariantCulture));
            return new($"{system}", "Cold writes/s, three processes", total);
        }
        finally
        {
            foreach (var silo in silos.OfType<LoadProcess>())
            {
                await silo.DisposeAsync();
            }
        }
    }

    private LoadProgram CommandOf(int port)
    {
        var silo = new LoadProgram(Path.GetFullPath(program), "--urls=http://127.0.0.1:0", "--Orleans:ServiceId=benchmark")
        {
            InheritsVariable = name => name.StartsWith("DOTNET_ROOT", StringComparison.Ordinal) || name is "HOME" or "TMPDIR",
            Variables = new Dictionary<string, string> { ["DOOZER_SECRET"] = _secret },
        };
        silo = silo.With("--port", port, "--seconds", duration.TotalSeconds);
        if (system != ProviderSystem.Embedded)
        {
            return silo.With("--redis", connection, "--replicated", system == ProviderSystem.Redis3);
        }

        return silo.With("--Orleans:Doozer:Peers", string.Join(',', _ports.Select(peer => $"127.0.0.1:{peer}")))
            .With("--Orleans:Doozer:Address", $"127.0.0.1:{port}")
            .With("--Orleans:Doozer:Temporary", "true")
            .With("--Orleans:Doozer:DataDirectory", Path.Combine(connection, $"{port}"));
    }
}
