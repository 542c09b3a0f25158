using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Runtime;
using Orleans.Serialization;
using Orleans.Storage;

namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>Three silos that use one system for membership, grain state and reminders. They run until the process exits.</summary>
internal sealed class ProviderSilos(ProviderSystem system, string connection, StateForm encoding, long? historyBytes = null)
{
    public const int Count = SiloReadiness.Silos;

    private const string Npgsql = "Npgsql";

    private readonly EncryptionKeys _keys = EncryptionKeys.Parse(EncryptionKeys.Generate());
    private readonly IHost[] _silos = new IHost[Count];
    private readonly int[] _ports = TestPorts.Take(Count);
    private readonly string[] _registers = [.. TestPorts.Take(Count).Select(port => $"127.0.0.1:{port}")];

    /// <summary>Gets the step that adds further providers to each silo.</summary>
    public Action<ISiloBuilder>? Configure { get; init; }

    public IReminderTable Reminders => _silos[0].Services.GetRequiredService<IReminderTable>();

    public IServiceProvider ServicesOf(int number) => _silos[number % Count].Services;

    /// <summary>Returns a grain that runs on the silo that calls it, so that only the provider uses the network.</summary>
    public IStateGrain Grain(long number) =>
        _silos[number % Count].Services.GetRequiredService<IGrainFactory>().GetGrain<IStateGrain>(number);

    public ICartGrain Cart(long number) =>
        _silos[number % Count].Services.GetRequiredService<IGrainFactory>().GetGrain<ICartGrain>(number);

    public IOwnedCartGrain OwnedCart(long number) =>
        _silos[number % Count].Services.GetRequiredService<IGrainFactory>().GetGrain<IOwnedCartGrain>(number);

    /// <summary>Returns the mean size of the states in an embedded store, as its size limit counts them.</summary>
    public async Task<double?> MeasureStateBytesAsync(CancellationToken cancellationToken)
    {
        if (system != ProviderSystem.Embedded)
        {
            return null;
        }

        var states = _silos[0].Services.GetRequiredService<IDoozer>()
            .WalkAsync("/grain/*/*/*/*", cancellationToken: cancellationToken);
        return await states.Select(state => state.Path.Length + state.Value.Length).AverageAsync(cancellationToken);
    }

    /// <summary>Returns how many revisions the history of an embedded store has.</summary>
    public long CountRevisions()
    {
        var node = _silos[0].Services.GetRequiredService<IStoreNodes>().Get("default");
        return node.Current.Revision.Value - node.Status.OldestRevision.Value;
    }

    /// <summary>Starts all silos, and waits until they know each other, and until every embedded node votes.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(Enumerable.Range(0, Count).Select(silo => StartAsync(silo, cancellationToken)));
        foreach (var silo in _silos)
        {
            await SiloReadiness.WaitAsync(silo.Services, system == ProviderSystem.Embedded, cancellationToken);
        }
    }

    public Task StartAsync(int silo, CancellationToken cancellationToken)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(each =>
        {
            AddProviders(each.ConfigureEndpoints(IPAddress.Loopback, _ports[silo], gatewayPort: 0), silo);
            Configure?.Invoke(each);
        });
        AddEncoding(builder.Services);
        _silos[silo] = builder.Build();
        return _silos[silo].StartAsync(cancellationToken);
    }

    public async Task StopAsync(int silo, CancellationToken cancellationToken)
    {
        await _silos[silo].StopAsync(cancellationToken);
        _silos[silo].Dispose();
    }

    private void AddEncoding(IServiceCollection services)
    {
        if (encoding == StateForm.Default)
        {
            return;
        }

        var compresses = encoding != StateForm.Plain;
        if (compresses && system is ProviderSystem.Redis or ProviderSystem.Redis3 or ProviderSystem.Postgres)
        {
            services.AddSingleton<IGrainStorageSerializer>(provider =>
                new GzipSerializer(new JsonGrainStorageSerializer(provider.GetRequiredService<OrleansJsonSerializer>())));
            return;
        }

        services.ConfigureAll<DoozerGrainStorageOptions>(storage =>
        {
            storage.Compress = compresses;
            storage.Encrypt = encoding == StateForm.Encrypted;
            storage.EncryptionKeys = _keys;
        });
    }

    private ISiloBuilder AddProviders(ISiloBuilder builder, int silo) => system switch
    {
        ProviderSystem.Redis => builder.UseRedisProviders(connection, isReplicated: false),
        ProviderSystem.Redis3 => builder.UseRedisProviders(connection, isReplicated: true),
        ProviderSystem.Postgres => builder.UseAdoNetClustering(sql => (sql.Invariant, sql.ConnectionString) = (Npgsql, connection))
            .AddAdoNetGrainStorageAsDefault(sql => (sql.Invariant, sql.ConnectionString) = (Npgsql, connection))
            .UseAdoNetReminderService(sql => (sql.Invariant, sql.ConnectionString) = (Npgsql, connection)),
        ProviderSystem.Doozerd => builder.UseDoozer(connection).AddDoozerGrainStorageAsDefault(connection),
        _ => builder.UseDoozerClustering(_registers[silo], _registers, directory: null)
            .AddDoozer(store =>
            {
                store.DataDirectory = Path.Combine(connection, $"{silo}");
                store.IsTemporary = true;
                store.HistoryBytes = historyBytes ?? store.HistoryBytes;
            })
            .AddDoozerGrainStorageAsDefault()
            .UseDoozerReminderService()
            .ConfigureServices(services => services.AddDoozerClient()),
    };
}
