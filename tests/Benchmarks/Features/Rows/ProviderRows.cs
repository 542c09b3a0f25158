using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Storage;
using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows of grain state, reminders and membership.</summary>
internal static class ProviderRows
{
    private const int States = 200;
    private const int Reminders = 3000;

    // A silo has this many ranges on the ring, and reads the reminders of each one separately.
    private const int Ranges = 30;

    public static Row[] All { get; } =
    [
        Row.Of("state: write", Interfaces.Grains, States, WriteAsync),
        Row.Of("state: activate", Interfaces.Grains, States, WriteAsync, t =>
            t.EachAsync(i => GrainOf(t, i).RequireLoadedAsync())),
        Row.Of("state: write, read and clear secrets", Interfaces.Grains, States, t =>
            t.EachAsync(i => CycleAsync(t, i, t.Values[i]))),
        Row.Of("state: large secret, in 100 bytes", Interfaces.Grains, 500, t => CycleAsync(t, 0, string.Concat(t.Values))),
        Row.Of("state: grain", Cli, 3000, FillStatesAsync, t => t.Cli.PrintAsync(1, "grain", $"cart/{t.Keys[0]}")),
        Row.Of("state: delall --older-than", Cli, 3000, FillStatesAsync, t =>
            t.Cli.RunAsync("delall", $"/grain/{t.Name}/**", "--older-than", "1ms")),
        Row.Of("state: find a grain", Http, 3000, FillStatesAsync, async t =>
        {
            var glob = (await t.Api.GetAsync($"filter?text=cart/{t.Keys[0]}")).GetProperty("grain")[0];
            var found = await t.Api.GetAsync($"find?glob={Uri.EscapeDataString($"{glob}")}");
            Require(found.GetProperty("files").GetArrayLength(), 1);
        }),

        Row.Of("reminders: register and unregister", Interfaces.Grains, 100, t => t.Silo.RunInGrainsAsync(t, async (grain, _) =>
        {
            await grain.RegisterOrUpdateReminder("daily", TimeSpan.FromDays(1), TimeSpan.FromDays(1));
            await grain.UnregisterReminder((await grain.GetReminders()).Single());
        })),
        Row.Of("reminders: read all ranges", Interfaces.Grains, Reminders, FillRemindersAsync, ReadRangesAsync),
        Row.Of("reminders: start a silo", Interfaces.Grains, Reminders, FillRemindersAsync, t => Task.Run(async () =>
        {
            var silo = await FeatureSilo.StartAsync(t.Cluster, t.Name);
            t.Defer(silo.DisposeAsync);

            // The reminder service accepts a registration only after it has loaded the table.
            await silo.Grains.GetGrain<IStateGrain>(0).RemindAsync();
        })),
        Row.Of("membership: read the table", Interfaces.Grains, 10, FillMembersAsync, (t, table) =>
            RepeatAsync(20, 1, async _ => Require((await table.ReadAllAsync(default)).Members.Count > t.Size, true))),
    ];

    private static IStateGrain GrainOf(Trial trial, int number) => trial.Silo.Grains.GetGrain<IStateGrain>(trial.Size + number);

    private static Task WriteAsync(Trial trial) => trial.EachAsync(i => GrainOf(trial, i).WriteAsync(deactivate: true));

    private static Task FillStatesAsync(Trial trial) =>
        trial.FillAsync(i => $"/grain/{trial.Name}/Default/cart%2F{trial.Keys[i]}/state");

    private static async Task CycleAsync(Trial trial, int number, string text)
    {
        var storage = trial.Silo.Services.GetRequiredKeyedService<IGrainStorage>(FeatureSilo.EncryptedStorage);
        var grain = GrainOf(trial, number).GetGrainId();
        var read = new GrainState<Payload>(new());
        await storage.WriteStateAsync("secret", grain, new GrainState<Payload>(new() { Text = text }));
        await storage.ReadStateAsync("secret", grain, read);
        Require(read.State?.Text, text);
        await storage.ClearStateAsync("secret", grain, read);
    }

    private static Task FillRemindersAsync(Trial trial) => RepeatAsync(trial.Size, 200, i =>
        trial.Silo.Services.GetRequiredService<IReminderTable>().UpsertRow(new()
        {
            GrainId = GrainOf(trial, i).GetGrainId(),
            ReminderName = StateGrain.Reminder,
            StartAt = DateTime.UtcNow.AddDays(1),
            Period = TimeSpan.FromDays(1),
        }));

    private static async Task ReadRangesAsync(Trial trial)
    {
        const uint Step = uint.MaxValue / Ranges;
        var table = trial.Silo.Services.GetRequiredService<IReminderTable>();
        var ranges = await Task.WhenAll(
            Enumerable.Range(0, Ranges).Select(i => table.ReadRows((uint)i * Step, (uint)(i + 1) * Step)));
        Require(ranges.Sum(range => range.Reminders.Count) >= trial.Size, true);
    }

    // The members are dead predecessors of the running silo, which therefore does not try to reach them.
    private static async Task<IMembershipTable> FillMembersAsync(Trial trial)
    {
        var table = trial.Silo.Services.GetRequiredService<IMembershipTable>();
        var endpoint = trial.Silo.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress.Endpoint;
        await trial.InTurnAsync(async i =>
        {
            var member = new MembershipEntry
            {
                SiloAddress = SiloAddress.New(endpoint, trial.Size + i),
                SiloName = trial.Keys[i],
                HostName = trial.Keys[i],
                Status = SiloStatus.Dead,
                StartTime = DateTime.UtcNow,
                IAmAliveTime = DateTime.UtcNow,
            };
            Require(await table.InsertRowAsync(member, (await table.ReadAllAsync(default)).Version.Next(), default), true);
        });
        return table;
    }
}
