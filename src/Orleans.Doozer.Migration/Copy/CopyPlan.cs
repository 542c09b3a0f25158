using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Storage;

namespace Orleans.Doozer.Migration;

/// <summary>Builds both sides of a <see cref="ProviderCopy"/> from the application's registrations.</summary>
internal sealed class CopyPlan : IAsyncDisposable
{
    private const int DefaultParallelism = 64;

    // A rehearsal shares the database's connection limit with the running silos.
    private const int SqlParallelism = 16;

    private readonly Application _application;
    private readonly MoveOptions _options;
    private readonly ServiceProvider _services;
    private readonly OldStorages _old;
    private readonly KeyLists _lists;

    public CopyPlan(Application application)
    {
        _application = application;
        _options = application.Options;
        var services = new ServiceCollection().Add(Registrations);
        OldStorages.AddTo(services, application.Storages);
        _services = services.BuildServiceProvider();
        _old = _services.GetRequiredService<OldStorages>();
        _lists = new(_old, Ids.ServiceId, application.Configuration);
    }

    // The providers' logs would bury the report, which has their failures too.
    private IEnumerable<ServiceDescriptor> Registrations =>
        _application.Services.Where(service => service.ServiceType != typeof(ILoggerProvider));

    private ClusterOptions Ids => _services.GetRequiredService<IOptions<ClusterOptions>>().Value;

    private IEnumerable<string> Moved =>
        _application.Storages.Except(_options.SkippedStorages).Where(name => !_old.IsInMemory(name));

    private IEnumerable<string> Staying => _application.Storages.Except(Moved);

    public async Task<ProviderCopy> CreateAsync(bool movesIn, bool overwrite, CancellationToken cancellationToken)
    {
        var old = await DescribeOldSideAsync(cancellationToken);
        var doozer = DescribeDoozer();
        var (source, target) = movesIn ? (old, doozer) : (doozer, old);
        var usesSql = _application.Storages.Any(name => _old[name] is AdoNetGrainStorage);
        var copy = new ProviderCopy(Ids.ServiceId, source, target)
        {
            Overwrite = overwrite,
            RequireFinishedSource = !movesIn,
            AcceptSource = _application.ReadFlag(nameof(ProviderCopy.AcceptSource)),
            SkipReminders = !_application.MovesReminders,
            EmptyReminders = _application.ReadFlag(nameof(ProviderCopy.EmptyReminders)),
            Identify = _options.Identify,
            Parallelism = _options.Parallelism ?? (usesSql ? SqlParallelism : DefaultParallelism),
            Progress = _options.Progress,
        };
        var empty = _application.Configuration[nameof(ProviderCopy.EmptyStorages)];
        copy.EmptyStorages.UnionWith(empty?.Split(',', StringSplitOptions.TrimEntries) ?? []);
        copy.SkippedStorages.UnionWith([.. _options.SkippedStorages, .. Staying, .. _application.AbsentStorages]);
        copy.LeftBehind.UnionWith(_options.LeftBehind);
        _options.ExtraStates.ToList().ForEach(copy.ExtraStates.Add);
        _options.ExtraGrains.ToList().ForEach(copy.ExtraGrains.Add);
        return copy;
    }

    public IEnumerable<string> DescribeSkipped()
    {
        foreach (var name in Staying)
        {
            yield return $"Storage {name} is not copied, and keeps its provider {_old[name].GetType().Name}";
        }

        if (!_application.MovesReminders)
        {
            yield return "Reminders are not copied, because SkipReminders is set or the application has no database for them";
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _lists.DisposeAsync();
        await _services.DisposeAsync();
    }

    private async Task<CopySide> DescribeOldSideAsync(CancellationToken cancellationToken)
    {
        var side = new CopySide(Ids.ClusterId, AddApplication);
        foreach (var name in Moved)
        {
            side.Keys[name] = _options.Keys.TryGetValue(name, out var own)
                ? own
                : await _lists.CreateAsync(name, cancellationToken);
        }

        return side;
    }

    private CopySide DescribeDoozer()
    {
        if (_options.SeparateCluster)
        {
            return new(Ids.ClusterId, AddDoozer);
        }

        var clusterId = _application.Configuration["Orleans:ClusterId"] ?? new DoozerOptions().ClusterName;
        return CopySide.Embedded(_application.RequireUri(), clusterId, AddDoozer);
    }

    // The application's registrations may also set the options of Doozer's client, storages and reminders.
    private void AddDoozer(ISiloBuilder silo)
    {
        var uri = _application.RequireUri();
        AddApplication(silo);
        StateEncoding.AddTo(silo.Services, _application.Configuration);
        silo.UseDoozer(uri).AddDoozerGrainStorageAsDefault(uri).Services.AddDoozerClient(uri);
        foreach (var name in Moved)
        {
            var serializer = _old.GetSerializer(name);
            silo.AddDoozerGrainStorage(name, uri, storage => storage.GrainStorageSerializer = serializer);
        }
    }

    private void AddApplication(ISiloBuilder silo)
    {
        // The registration of a host works only in the builder that added it.
        var host = silo.Services.Last(service => service.ServiceType == typeof(IHost));
        silo.Services.Clear();
        silo.Services.Add(Registrations).Add(host);

        // Sides that share a serializer need not create and compare two.
        silo.Services.AddSingleton(_services.GetRequiredService<IGrainStorageSerializer>());
    }
}
