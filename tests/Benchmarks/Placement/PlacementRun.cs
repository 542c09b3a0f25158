using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Placement;

/// <summary>Starts silos one after another, waits for a stable placement, and writes to all stores at a fixed rate.</summary>
internal sealed class PlacementRun(int stores, int silos, bool isConcentrated, int rate, TimeSpan duration)
{
    private const int VotersPerStore = 3;
    private const int Clients = 64;
    private static readonly TimeSpan StableTime = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(5);
    private readonly List<LoadProcess> _silos = [];

    public async Task MeasureAsync(CancellationToken cancellationToken)
    {
        var home = Directory.CreateTempSubdirectory("doozer-placement-");
        try
        {
            var ports = TestPorts.Take(silos, EmbeddedSilo.SiloPortOffset, EmbeddedSilo.GatewayPortOffset);
            foreach (var port in ports)
            {
                Console.Error.WriteLine($"starting silo {_silos.Count + 1} of {silos}");
                _silos.Add(await LoadProgram.Self
                    .With("silo", "--port", port, "--first", ports[0], "--stores", stores, "--concentrated", isConcentrated)
                    .With("--data", Path.Combine(home.FullName, $"{port}"))
                    .StartAsync(cancellationToken));
            }

            await WaitUntilStableAsync(cancellationToken);
            var cpu = await MeasureCpuPerWriteAsync(ports[0], cancellationToken);
            Print(await ReadRolesAsync(cancellationToken), cpu);
        }
        finally
        {
            foreach (var silo in _silos)
            {
                await silo.DisposeAsync();
            }

            home.Delete(recursive: true);
        }
    }

    private static void Print(Roles[] roles, double[] cpu) => Console.Write(MarkdownTable.Format(
        ["Silo", "Votes", "Leaders", "CPU per write (µs)"],
        [
            .. roles.Select((role, silo) => Row($"{silo + 1}", role.Votes, role.Leaders, cpu[silo])),
            Row("Maximum", roles.Max(role => role.Votes), roles.Max(role => role.Leaders), cpu.Max()),
            Row("Total", roles.Sum(role => role.Votes), roles.Sum(role => role.Leaders), cpu.Sum()),
        ]));

    private static string[] Row(string title, int votes, int leaders, double cpu) =>
        [title, $"{votes}", $"{leaders}", MarkdownTable.Number(cpu)];

    private async Task WaitUntilStableAsync(CancellationToken cancellationToken)
    {
        var (total, unchanged) = (Stopwatch.StartNew(), Stopwatch.StartNew());
        Roles[] previous = [];
        while (unchanged.Elapsed < StableTime)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
            var roles = await ReadRolesAsync(cancellationToken);
            var isComplete = roles.All(role => role.Joined == stores)
                && roles.Sum(role => role.Votes) == VotersPerStore * stores
                && roles.Sum(role => role.Leaders) == stores;
            if (!isComplete || !roles.SequenceEqual(previous))
            {
                unchanged.Restart();
            }

            previous = total.Elapsed < SettleTimeout
                ? roles
                : throw new UsageException($"the placement did not become stable: {string.Join(' ', roles)}");
        }

        var lastChange = total.Elapsed - unchanged.Elapsed;
        Console.Error.WriteLine($"the placement last changed {lastChange.TotalSeconds:0} s after the last join");
    }

    private Task<Roles[]> ReadRolesAsync(CancellationToken cancellationToken) => Task.WhenAll(_silos.Select(async silo =>
    {
        var answer = await silo.AskAsync("roles", cancellationToken);
        var counts = Array.ConvertAll(answer.Split(' '), count => int.Parse(count, CultureInfo.InvariantCulture));
        return new Roles(counts[0], counts[1], counts[2]);
    }));

    /// <summary>Returns each silo's CPU time in microseconds, divided by the number of writes to all stores.</summary>
    private async Task<double[]> MeasureCpuPerWriteAsync(int firstPort, CancellationToken cancellationToken)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client => client.UseDoozerClustering([$"127.0.0.1:{firstPort}"]).UseDoozer());
        using var host = builder.Build();
        await host.StartAsync(cancellationToken);
        var grains = host.Services.GetRequiredService<IGrainFactory>();
        var clients = EmbeddedSilo.StoreNames(stores).Select(name => grains.GetDoozer(name)).ToList();
        await WriteAsync(clients, WarmUp, cancellationToken);
        var before = _silos.ConvertAll(silo => UsageMeter.ReadCpuTime(silo.Id));
        var writes = await WriteAsync(clients, duration, cancellationToken);
        var after = _silos.ConvertAll(silo => UsageMeter.ReadCpuTime(silo.Id));
        Console.Error.WriteLine($"{writes / duration.TotalSeconds:0} writes/s");
        await host.StopAsync(cancellationToken);
        return [.. after.Zip(before, (end, start) => (end - start).TotalMicroseconds / writes)];
    }

    private async Task<long> WriteAsync(List<IDoozer> clients, TimeSpan time, CancellationToken cancellationToken)
    {
        var settings = new LoadSettings { Clients = Clients, Rate = rate, KeySpaceSize = Round.Keys };
        var (keys, value, recorder) = (new KeySpace(settings), new byte[Comparison.ValueSize], new Recorder());
        await new LoadPhase(settings, Write, recorder).RunAsync(null, time, cancellationToken);
        return recorder.Errors.Count == 0 ? recorder.Count : throw new UsageException($"a write failed: {recorder.LastError}");

        Task Write(int client, long request) => clients[(int)(request % clients.Count)]
            .SetAsync(keys.ForRequest(request), value, Revision.Clobber, cancellationToken);
    }

    private readonly record struct Roles(int Joined, int Votes, int Leaders);
}
