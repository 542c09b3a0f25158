using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Doozer.Benchmarks.Compare;
using StackExchange.Redis;

namespace Orleans.Doozer.Benchmarks.Migration;

/// <summary>Follows the migration guide once with its sample, and times each step from the outside.</summary>
internal sealed class MigrationRun(int states, Samples samples, CancellationToken cancellationToken)
{
    private const string ServiceId = "carts";
    private const string Placeholder = "PLACEHOLDER";
    private const int StateBytes = 1_000;

    private readonly ParallelOptions _parallel = new() { MaxDegreeOfParallelism = 64, CancellationToken = cancellationToken };

    public async Task RunAsync(string doozerd)
    {
        using var server = await LocalServer.StartRedisAsync();
        var address = $"127.0.0.1:{server.Port}";
        await using var redis = await ConnectionMultiplexer.ConnectAsync(address);
        using var sample = new MigrationSample(address) { Doozerd = doozerd };
        await sample.StartOldSiloAsync();
        var template = await CreateTemplateAsync(sample, redis.GetDatabase());
        await WriteStatesAsync(redis.GetDatabase(), template, step: 1);
        await WriteRemindersAsync(address, step: 1);
        await sample.StartDoozerdAsync();
        await MeasureAsync("First rehearsal (s)", () => CopyAsync(sample, "in rehearse", states));
        await WriteStatesAsync(redis.GetDatabase(), template, step: 100);
        await WriteRemindersAsync(address, step: 100);

        await MeasureAsync("Whole downtime (s)", async () =>
        {
            await MeasureAsync("Stop of the old silo (s)", sample.StopSilosAsync);
            await MeasureAsync("Last pass (s)", () => CopyAsync(sample, "in finish", (states + 99) / 100));
            await MeasureAsync("Stop of doozerd (s)", sample.StopDoozerdAsync);
            await MeasureAsync("Start of the new silos, until a state is read (s)", sample.StartEmbeddedSilosAsync);
        });
        var cart = await sample.Http.GetStringAsync("/carts/k0", cancellationToken);
        if (!cart.EndsWith("], expires", StringComparison.Ordinal) || cart.Length < StateBytes / 2)
        {
            throw new UsageException($"a cart has lost its items or its reminder: {cart}");
        }
    }

    private static string KeyOf(string cart) => $"{ServiceId}/state/cart/{cart}/cart";

    private static async Task CopyAsync(MigrationSample sample, string command, int written)
    {
        var result = await sample.CopyAsync(command);
        if (result.ExitCode != 0 || !result.Output.Contains($"Default: {written} written", StringComparison.Ordinal))
        {
            throw new UsageException($"'copy {command}' did not write {written} states:\n{result.Error}{result.Output}");
        }
    }

    /// <summary>Returns the value that the sample stores for a cart with one item.</summary>
    private async Task<string> CreateTemplateAsync(MigrationSample sample, IDatabase redis)
    {
        using var added = await sample.Http.PostAsync($"/carts/k0/{Placeholder}", null, cancellationToken);
        added.EnsureSuccessStatusCode();
        return (await redis.HashGetAsync(KeyOf("k0"), "data")).ToString();
    }

    // Writing through the grains would take longer than the move.
    private Task WriteStatesAsync(IDatabase redis, string template, int step) => Parallel.ForEachAsync(
        Enumerable.Range(0, states).Where(cart => cart % step == 0),
        _parallel,
        async (cart, _) =>
        {
            var item = RandomNumberGenerator.GetHexString(StateBytes - template.Length + Placeholder.Length);
            var value = template.Replace(Placeholder, item, StringComparison.Ordinal);
            await redis.HashSetAsync(KeyOf($"k{cart}"), [new("etag", $"{Guid.NewGuid():N}"), new("data", value)]);
        });

    private async Task WriteRemindersAsync(string address, int step)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.Configure<ClusterOptions>(ids => ids.ServiceId = ServiceId)
            .UseRedisReminderService(redis => redis.ConfigurationOptions = ConfigurationOptions.Parse(address)));
        using var host = builder.Build();
        var table = host.Services.GetRequiredService<IReminderTable>();
        await table.StartAsync(cancellationToken);
        var period = TimeSpan.FromDays(1);
        await Parallel.ForEachAsync(
            Enumerable.Range(0, states / 10).Where(cart => cart % step == 0),
            _parallel,
            async (cart, token) => await table.UpsertRow(CreateReminder(cart), token));

        ReminderEntry CreateReminder(int cart) => new()
        {
            GrainId = GrainId.Create("cart", $"k{cart}"),
            ReminderName = "expiry",
            StartAt = DateTime.UtcNow + period,
            Period = period,
        };
    }

    private async Task MeasureAsync(string measure, Func<Task> step)
    {
        var started = Stopwatch.GetTimestamp();
        await step().WaitAsync(cancellationToken);
        var sample = new Sample($"{states} states", measure, Stopwatch.GetElapsedTime(started).TotalSeconds);
        samples.Add(sample);
        Console.Error.WriteLine($"{sample.System}: {sample}");
    }
}
