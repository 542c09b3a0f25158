using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Runtime.Hosting;
using Orleans.Storage;

namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>The way in which a <see cref="MemoryDatabase"/> stores and lists its keys.</summary>
public enum KeyFormat
{
    Redis,
    Blobs,
    Ids,
    Sql,
    Table,
}

/// <summary>A state with the arguments of its last write. A cleared state has no value.</summary>
internal sealed record MemoryRecord(string Storage, GrainId Grain, string State, string? Value)
{
    public int Version { get; init; }

    public bool IsMarker => State == "doozer-copy";
}

/// <summary>The providers of one side, with the key formats of Orleans' own. Tier 3 uses the real databases.</summary>
internal sealed partial class MemoryDatabase(KeyFormat format = KeyFormat.Redis)
{
    public const string Service = "shop";

    public static readonly IGrainStorageSerializer Serializer = new NamingSerializer(null);

    // Orleans needs longer to describe the grain classes than a pass needs to copy, so all sides share one description.
    private static readonly IServiceProvider Application = Shop.CreateBuilder(Service, "blue", _ => { }).Build().Services;

    private readonly ConcurrentDictionary<object, MemoryRecord> _records = [];
    private int _writes;

    public string ClusterId { get; set; } = "blue";

    public MemoryMembership Membership { get; } = new();

    public MemoryReminders Reminders { get; } = new();

    /// <summary>Gets each storage with the database that has its records. By default, all share this one.</summary>
    public Dictionary<string, MemoryDatabase?> Storages { get; } =
        Shop.Storages.ToDictionary(name => name, MemoryDatabase? (_) => null);

    /// <summary>Gets or sets the list that replaces those of all storages.</summary>
    public StateKeys? Keys { get; set; }

    public Action<ISiloBuilder>? Configure { get; set; }

    /// <summary>Gets or sets an action that precedes each call. It receives a text such as "write cart/ann".</summary>
    public Action<string>? BeforeCall { get; set; }

    public IEnumerable<MemoryRecord> Records => _records.Values;

    /// <summary>Gets the application's states that have a value, in order.</summary>
    public string[] States =>
    [
        .. Records.Where(record => record is { Value: not null, IsMarker: false })
            .Select(record => $"{record.Storage} {record.Grain} {record.State} {record.Value}").Order(StringComparer.Ordinal),
    ];

    public string? this[string grain] => Records.SingleOrDefault(record => $"{record.Grain}" == grain)?.Value;

    /// <summary>Stores a state of the shop. By default, its value is the grain's ID.</summary>
    public void Put(string grain, string? value = null, string? state = null, string? storage = null) =>
        Store(grain, value ?? grain, state, storage);

    /// <summary>Clears a state, and keeps its record.</summary>
    public void Clear(string grain, string? state = null) => Store(grain, null, state, null);

    public void Delete(string grain) =>
        _records.TryRemove(_records.Single(record => $"{record.Value.Grain}" == grain));

    public CopySide CreateSide()
    {
        var side = new CopySide(ClusterId, AddProviders);
        foreach (var shared in Storages.GroupBy(storage => storage.Value ?? this, storage => storage.Key))
        {
            var keys = Keys ?? shared.Key.CreateKeys();
            shared.ToList().ForEach(storage => side.Keys[storage] = keys);
        }

        return side;
    }

    public StateKeys CreateKeys() => format switch
    {
        KeyFormat.Redis =>
            StateKeys.FromRedis(_ => List(Records, each => $"{Service}/state/{each.Grain}/{each.State}"), CountAsync),
        KeyFormat.Blobs => StateKeys.FromAzureBlobs(_ => List(Records, each => $"{each.State}-{each.Grain}.json"), CountAsync),
        KeyFormat.Ids => StateKeys.FromGrainIds(_ => List(WithValues(), each => each.Grain), CountAsync),
        KeyFormat.Sql => StateKeys.FromSqlRows(_ => List(WithValues(), each => ToSqlRow(each.Grain, each.State).Row)),
        _ => StateKeys.FromAzureTable(_ => List(WithValues(), each => ToTableRow(each.Grain, each.State))),
    };

    private static IAsyncEnumerable<T> List<T>(IEnumerable<MemoryRecord> records, Func<MemoryRecord, T> select) =>
        records.Select(select).ToAsyncEnumerable();

    private static (string Storage, string State) StateOf(string type) => type.Split('`')[0] switch
    {
        "order" => ("named", "order"),
        "note" => ("named", "state"),
        "account" => ("named", "balance"),
        "coupon" => ("named", "credit"),
        "wallet" or "voucher" or "gift" => ("Default", "credit"),
        "link" or "versionstore" => ("Default", "state"),
        "box" => ("Default", "the-box"),
        "pubsubrendezvous" => ("PubSubStore", "PubSubRendezvousGrain"),
        var other => ("Default", other),
    };

    // The kind of the key stands for the hash, which tells apart the rows whose other columns are equal.
    private static (SqlStateRow Row, string Kind) ToSqlRow(GrainId grain, string state)
    {
        var name = state.Contains('`', StringComparison.Ordinal) ? Assembly.Replace(state, "${kept}") : state;
        if (grain.TryGetGuidKey(out var guid, out var extension))
        {
            var bytes = guid.ToByteArray();
            return (new(name, BitConverter.ToInt64(bytes), BitConverter.ToInt64(bytes, 8), extension), "guid");
        }

        return grain.TryGetIntegerKey(out var number, out extension)
            ? (new(name, 0, number, extension), "integer")
            : (new(name, 0, 0, grain.Key.ToString()), "text");
    }

    private static (string, string) ToTableRow(GrainId grain, string state) =>
        (Forbidden.Replace($"{Service}_{grain}", "_"), Forbidden.Replace(state, "_"));

    [GeneratedRegex(@"(?<kept>, [^,\[\]]+), [^\[\]]+|, [^\[\]]+")]
    private static partial Regex Assembly { get; }

    [GeneratedRegex(@"[/\\#?]")]
    private static partial Regex Forbidden { get; }

    private IEnumerable<MemoryRecord> WithValues() => Records.Where(record => record.Value is not null);

    private Task<long> CountAsync(CancellationToken cancellationToken) =>
        Task.FromResult((format == KeyFormat.Ids ? WithValues() : Records).LongCount());

    private object Locate(GrainId grain, string state) => format switch
    {
        KeyFormat.Sql => ToSqlRow(grain, state),
        KeyFormat.Table => ToTableRow(grain, state),
        _ => (grain, state),
    };

    private void Store(string grain, string? value, string? state, string? storage)
    {
        var id = GrainId.Parse(grain);
        var usual = StateOf($"{id.Type}");
        Store(new(storage ?? usual.Storage, id, state ?? usual.State, value));
    }

    // No two versions are equal in Redis, whereas SQL counts the writes of each row.
    private MemoryRecord Store(MemoryRecord record)
    {
        var key = Locate(record.Grain, record.State);
        var previous = _records.GetValueOrDefault(key)?.Version ?? 0;
        _writes++;
        _records[key] = record with { Version = format == KeyFormat.Redis ? _writes : previous + 1 };
        return _records[key];
    }

    private void AddProviders(ISiloBuilder silo)
    {
        silo.Services.AddSingleton<IMembershipTable>(Membership).AddSingleton<IReminderTable>(Reminders)
            .AddSingleton(Application.GetRequiredService<GrainClassMap>())
            .AddSingleton(Application.GetRequiredService<GrainTypeResolver>())
            .AddSingleton(Application.GetRequiredService<IOptions<GrainTypeOptions>>());
        foreach (var (name, database) in Storages)
        {
            silo.Services.AddGrainStorage(name, (services, _) => new Storage(database ?? this, name, services));
        }

        Configure?.Invoke(silo);
    }

    internal sealed class StorageOptions : IStorageProviderSerializerOptions
    {
        public IGrainStorageSerializer GrainStorageSerializer { get; set; } = Serializer;

        public TimeSpan? EntryExpiry { get; set; }
    }

    private sealed class Storage(MemoryDatabase database, string name, IServiceProvider silo)
        : IGrainStorage, ILifecycleParticipant<ISiloLifecycle>
    {
        private readonly IGrainStorageSerializer _serializer =
            silo.GetRequiredService<IOptionsMonitor<StorageOptions>>().Get(name).GrainStorageSerializer;

        public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
            name, ServiceLifecycleStage.ApplicationServices, _ => CallAsync($"start {name}"), _ => CallAsync($"stop {name}"));

        public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await CallAsync($"read {grainId}");
            var record = database._records.GetValueOrDefault(database.Locate(grainId, stateName));
            grainState.ETag = $"{record?.Version}";
            grainState.RecordExists = record?.Value is not null;
            if (record?.Value is { } value)
            {
                grainState.State = _serializer.Deserialize<T>(new(value))!;
            }
        }

        public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await CallAsync($"write {grainId}");
            Replace(stateName, grainId, grainState, _serializer.Serialize(grainState.State).ToString());
        }

        public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await CallAsync($"clear {grainId}");
            Replace(stateName, grainId, grainState, null);
        }

        private Task CallAsync(string call)
        {
            database.BeforeCall?.Invoke(call);
            return Task.CompletedTask;
        }

        private void Replace<T>(string state, GrainId grain, IGrainState<T> known, string? value)
        {
            var old = database._records.GetValueOrDefault(database.Locate(grain, state));
            if ($"{old?.Version}" != $"{known.ETag}" || known.RecordExists != (old?.Value is not null))
            {
                throw new InconsistentStateException("the record has changed");
            }

            known.ETag = $"{database.Store(new(name, grain, state, value)).Version}";
        }
    }
}
