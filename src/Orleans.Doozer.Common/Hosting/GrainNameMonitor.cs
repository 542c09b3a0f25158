using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Grains;
using Orleans.Metadata;

namespace Orleans.Doozer;

/// <summary>
/// Compares a silo's grain types with those of the storage silos. A conflict is logged when it appears. If it keeps the silo from
/// reaching the store, it also fails the silo's start.
/// </summary>
internal sealed partial class GrainNameMonitor(IServiceProvider services) : IHostedLifecycleService
{
    private IClusterManifestProvider? _manifests;
    private volatile Conflict? _fatal;

    /// <summary>Occurs when a conflict keeps the silo from reaching the store, so that waiting for it is pointless.</summary>
    public event Action<Exception>? Failed;

    public static void AddTo(IServiceCollection services)
    {
        services.TryAddSingleton<GrainNameMonitor>();
        services.AddHostedService(provider => provider.GetRequiredService<GrainNameMonitor>());
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        if (services.GetService<ILocalSiloDetails>() is not null)
        {
            _manifests = services.GetRequiredService<IClusterManifestProvider>();
            var stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
            WatchAsync(_manifests, services.GetRequiredService<ILogger<GrainNameMonitor>>(), stopping).Ignore();
        }

        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        if (_manifests is null)
        {
            return Task.CompletedTask;
        }

        // A reported conflict still counts, because Orleans' manifest can briefly lose a silo during a membership change.
        if ((_fatal ?? FindConflict(_manifests.LocalGrainManifest, _manifests.Current)) is { IsFatal: true } found)
        {
            throw new OrleansConfigurationException(found.Message);
        }

        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static Conflict? FindConflict(GrainManifest local, ClusterManifest cluster) =>
        ListConflicts(local, cluster).MaxBy(conflict => conflict.IsFatal);

    private static IEnumerable<Conflict> ListConflicts(GrainManifest local, ClusterManifest cluster)
    {
        var own = SiloRoles.FindStoreType(local);
        foreach (var (silo, manifest) in cluster.Silos)
        {
            if (SiloRoles.FindStoreType(manifest) is not { } other || other == own)
            {
                continue;
            }

            if (own is not null)
            {
                var message = $"The silos disagree about Doozer's grain types: this one has '{own}', and {silo} has '{other}'. "
                    + "Call UseDoozerGrainPrefix() on all storage silos or on none, and switch only during a full stop. "
                    + "UseEmbeddedDoozer makes that call unless its setting GrainPrefix is false.";

                // A silo that only references the package has the grain classes too, but publishes no node.
                yield return new(message, IsFatal: manifest.Grains[other].Properties.ContainsKey(SiloRoles.NodeProperty));
            }
            else if (!GrainNames.HasPrefix(other) && GrainNames.Bare.Where(local.Grains.ContainsKey).ToList() is [var type, ..])
            {
                var applicationClass = GrainNames.FindApplicationClass(local.Grains[type]);
                yield return new(GrainNames.DescribeCollision(applicationClass, type), IsFatal: type == other);
            }
        }
    }

    private async Task WatchAsync(IClusterManifestProvider manifests, ILogger logger, CancellationToken stopping)
    {
        Conflict? logged = null;
        await foreach (var cluster in manifests.Updates.WithCancellation(stopping).ConfigureAwait(false))
        {
            var conflict = FindConflict(manifests.LocalGrainManifest, cluster);
            if (conflict is not null && conflict != logged)
            {
                if (conflict.IsFatal)
                {
                    _fatal = conflict;
                    Failed?.Invoke(new OrleansConfigurationException(conflict.Message));
                }

                LogConflict(logger, conflict.Message);
            }

            logged = conflict;
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{Conflict}")]
    private static partial void LogConflict(ILogger logger, string conflict);

    private sealed record Conflict(string Message, bool IsFatal);
}
