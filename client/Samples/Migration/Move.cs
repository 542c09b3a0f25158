using Orleans.Doozer;
using StackExchange.Redis;

namespace Carts;

/// <summary>Copies the application's data between Redis and its embedded store.</summary>
internal static class Move
{
    // The ClusterId with which the silos run on the old providers. It is "default" if they set none.
    public const string OldClusterId = "blue";

    // Name every grain storage of the application. "Default" is the one without a name.
    private static readonly string[] Storages = ["Default", "PubSubStore"];

    public static void AddOldProviders(ISiloBuilder silo, IConfiguration settings)
    {
        var redis = ConfigurationOptions.Parse(settings.GetConnectionString("redis")!);
        silo.UseRedisClustering(options => options.ConfigurationOptions = redis);
        silo.UseRedisReminderService(options => options.ConfigurationOptions = redis);
        foreach (var storage in Storages)
        {
            silo.AddRedisGrainStorage(storage, options => options.ConfigurationOptions = redis);
        }
    }

    public static async Task<int> RunAsync(string[] command, IConfiguration settings)
    {
        if (command is not (["in" or "out", "rehearse" or "finish"] or ["in" or "out", "rehearse" or "finish", "overwrite"])
            || settings["Orleans:ServiceId"] is not { } serviceId || settings["DOOZER_URI"] is not { } uri)
        {
            Console.Error.WriteLine("Usage: copy in|out rehearse|finish [overwrite], with Orleans:ServiceId and DOOZER_URI set");
            return 2;
        }

        var old = new CopySide(OldClusterId, silo => AddOldProviders(silo, settings));
        await using var redis = await ConnectionMultiplexer.ConnectAsync(settings.GetConnectionString("redis")!);
        var keys = ListRedisKeys(redis, serviceId);
        foreach (var storage in Storages)
        {
            old.Keys[storage] = keys;
        }

        var doozer = CopySide.Embedded(uri, silo => AddDoozerStorages(silo, settings));

        var (source, target) = command[0] == "in" ? (old, doozer) : (doozer, old);
        var copy = new ProviderCopy(serviceId, source, target)
        {
            Overwrite = command is [.., "overwrite"],
            EmptyReminders = settings.GetValue<bool>("EmptyReminders"),
        };
        copy.EmptyStorages.UnionWith(settings["EmptyStorages"]?.Split(',') ?? []);
        var report = command[1] == "finish" ? await copy.FinishAsync() : await copy.RehearseAsync();
        Console.WriteLine(report);
        return report.Succeeded ? 0 : 1;
    }

    private static void AddDoozerStorages(ISiloBuilder silo, IConfiguration settings)
    {
        foreach (var storage in Storages.Except(["Default", "PubSubStore"]))
        {
            silo.AddDoozerGrainStorage(storage);
        }

        // The copy must write as the silos will. If they set one of these options in code, set it here too.
        foreach (var storage in Storages)
        {
            var own = ProviderSettings(settings, $"Orleans:GrainStorage:{storage}");
            silo.Services.Configure<DoozerGrainStorageOptions>(storage, options =>
            {
                options.Store = own["Store"];
                options.Compress = own.GetValue("Compress", settings.GetValue<bool>("Orleans:Doozer:CompressState"));
                options.Encrypt = own.GetValue("Encrypt", settings.GetValue<bool>("Orleans:Doozer:EncryptState"));
            });
        }

        var reminderStore = ProviderSettings(settings, "Orleans:Reminders")["Store"];
        silo.Services.Configure<DoozerReminderOptions>(reminders => reminders.Store = reminderStore);
    }

    // A silo reads a provider's section only if it has this ProviderType.
    private static IConfiguration ProviderSettings(IConfiguration settings, string section) =>
        settings[$"{section}:ProviderType"] == "Doozer" ? settings.GetSection(section) : new ConfigurationBuilder().Build();

    // This needs one primary. With Redis Cluster, join the lists of all primaries, and add up their counts.
    private static StateKeys ListRedisKeys(ConnectionMultiplexer redis, string serviceId)
    {
        var pattern = $"{serviceId}/state/*";
        var primary = redis.GetServers().Single(server => server.IsConnected && !server.IsReplica);
        return StateKeys.FromRedis(
            list: _ => primary.KeysAsync(pattern: pattern, pageSize: 1000).Select(key => key.ToString()),
            count: async _ => (long)await redis.GetDatabase()
                .ScriptEvaluateAsync("return #redis.call('KEYS', ARGV[1])", values: [pattern]));
    }
}
