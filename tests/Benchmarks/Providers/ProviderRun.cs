using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Benchmarks.Servers;
using Orleans.Storage;

namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>Measures a store as a silo's provider of reminders and grain storage.</summary>
/// <param name="name">The store's name.</param>
/// <param name="configure">Registers the store for reminders and as the storage <see cref="Storage"/>.</param>
/// <param name="servers">The processes of the store.</param>
/// <param name="duration">The duration of each measurement and of its warm-up.</param>
internal sealed class ProviderRun(string name, Action<ISiloBuilder> configure, IReadOnlyList<int> servers, TimeSpan duration)
{
    /// <summary>The name of the grain storage.</summary>
    public const string Storage = "state";

    private const int Writers = 256;
    private const int Refreshes = 5;
    private const string Value = "about as much as a small state has, which is rather little: some numbers, a name and perhaps the time of the last change, in JSON";

    public async Task MeasureAsync(int reminders, CancellationToken cancellationToken)
    {
        var ports = TestPorts.Take(2);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleans(silo => configure(silo.UseLocalhostClustering(ports[0], ports[1])));
        using var host = builder.Build();
        await host.StartAsync(cancellationToken);
        await MeasureStateAsync(host.Services.GetRequiredKeyedService<IGrainStorage>(Storage), cancellationToken);
        await MeasureRemindersAsync(host.Services.GetRequiredService<IReminderTable>(), reminders, cancellationToken);
        await host.StopAsync(cancellationToken);
    }

    private static double MemoryOf(int process) => UsageMeter.ReadOwnMemoryMb(process);

    private static double LiveMemory() => GC.GetTotalMemory(forceFullCollection: true) / 1024.0 / 1024;

    private static string Failures(Recorder recorder) => recorder.Errors.Count == 0 ? "" : $", {recorder.Errors.Values.Sum()} failed: {recorder.LastError}";

    private async Task MeasureStateAsync(IGrainStorage storage, CancellationToken cancellationToken)
    {
        var states = Enumerable.Range(0, Writers).Select(_ => new GrainState<string>(Value)).ToArray();
        foreach (var writers in new[] { 1, Writers })
        {
            await MeasureAsync($"states written by {writers} grains", writers, client => storage.WriteStateAsync("state", GrainId.Create("writer", $"{client}"), states[client]), cancellationToken);
        }

        var grains = 0L;
        await MeasureAsync(
            "new states",
            Writers,
            _ => storage.WriteStateAsync("state", GrainId.Create("new", $"{Interlocked.Increment(ref grains)}"), new GrainState<string>(Value)),
            cancellationToken);
    }

    private async Task MeasureAsync(string what, int clients, Func<int, Task> write, CancellationToken cancellationToken)
    {
        var (settings, recorder) = (new LoadSettings { Clients = clients }, new Recorder());
        await new LoadPhase(settings, (client, _) => write(client), new Recorder()).RunAsync(null, duration, cancellationToken);
        var took = await new LoadPhase(settings, (client, _) => write(client), recorder).RunAsync(null, duration, cancellationToken);
        Show($"{recorder.Count / took.TotalSeconds:0} {what} a second{Failures(recorder)}");
    }

    private async Task MeasureRemindersAsync(IReminderTable table, int reminders, CancellationToken cancellationToken)
    {
        var (silo, store) = (LiveMemory(), servers.Average(MemoryOf));
        var recorder = new Recorder();
        var took = await new LoadPhase(
            new LoadSettings { Clients = Writers },
            (_, request) => table.UpsertRow(new()
            {
                GrainId = GrainId.Create("reader", $"{request}"),
                ReminderName = "issue",
                StartAt = DateTime.UtcNow.AddYears(1),
                Period = TimeSpan.FromDays(1),
            }),
            recorder).RunAsync(reminders, null, cancellationToken);
        Show($"{recorder.Count / took.TotalSeconds:0} reminders written a second{Failures(recorder)}");

        var times = new List<TimeSpan>();
        var rows = 0;
        for (var i = 0; i < Refreshes; i++)
        {
            var start = Stopwatch.GetTimestamp();
            rows = (await table.ReadRows(0, uint.MaxValue / 3, cancellationToken)).Reminders.Count;
            times.Add(Stopwatch.GetElapsedTime(start));
        }

        Show($"{rows} of {reminders} reminders refreshed in {times.Order().ElementAt(Refreshes / 2).TotalSeconds:0.00} s, the first time in {times[0].TotalSeconds:0.00} s");
        Show($"memory for them: {LiveMemory() - silo:0} MiB in the silo, {servers.Average(MemoryOf) - store:0} MiB in each server");
    }

    private void Show(FormattableString line) => Console.WriteLine($"{name,-7} {line.ToString(CultureInfo.InvariantCulture)}");
}
