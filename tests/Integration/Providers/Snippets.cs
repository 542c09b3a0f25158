using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>The migration code of the providers guide, which <see cref="MigrationTests"/> runs.</summary>
internal sealed class Migration(IServiceProvider silo)
{
    private readonly Serializer _serializer = silo.GetRequiredService<Serializer>();

    // Without their classes, the grains cannot run, so no call or reminder changes the data.
    public static void DisableGrains(ISiloBuilder silo, Assembly grains) =>
        silo.Services.PostConfigure<GrainTypeOptions>(types => types.Classes.RemoveWhere(type => type.Assembly == grains));

    public async Task ExportRemindersAsync(string file)
    {
        var all = await silo.GetRequiredService<IReminderTable>().ReadRows(0, 0);    // the whole hash ring
        await File.WriteAllBytesAsync(file, _serializer.SerializeToArray(all.Reminders.ToList()));
    }

    public async Task ImportRemindersAsync(string file)
    {
        var table = silo.GetRequiredService<IReminderTable>();
        foreach (var reminder in _serializer.Deserialize<List<ReminderEntry>>(await File.ReadAllBytesAsync(file))!)
        {
            reminder.ETag = null!;    // An ETag is valid only in the provider that issued it.
            await table.UpsertRow(reminder);
        }
    }

    public async Task ExportStateAsync<T>(string file, string storageName, string stateName, IEnumerable<GrainId> grains)
        where T : class, new()
    {
        var storage = silo.GetRequiredKeyedService<IGrainStorage>(storageName);
        var states = new Dictionary<GrainId, T>();
        foreach (var grain in grains)
        {
            var record = new GrainState<T>(new());
            await storage.ReadStateAsync(stateName, grain, record);
            if (record.RecordExists)
            {
                states[grain] = record.State!;
            }
        }

        await File.WriteAllBytesAsync(file, _serializer.SerializeToArray(states));
    }

    public async Task ImportStateAsync<T>(string file, string storageName, string stateName)
        where T : class, new()
    {
        var storage = silo.GetRequiredKeyedService<IGrainStorage>(storageName);
        foreach (var (grain, state) in _serializer.Deserialize<Dictionary<GrainId, T>>(await File.ReadAllBytesAsync(file))!)
        {
            var record = new GrainState<T>(new());
            await storage.ReadStateAsync(stateName, grain, record);    // gets the target's ETag, so an import can be repeated
            record.State = state;
            await storage.WriteStateAsync(stateName, grain, record);
        }
    }
}
