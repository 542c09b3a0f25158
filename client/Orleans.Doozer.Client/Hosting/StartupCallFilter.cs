using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Names a store that a provider uses on behalf of the silo's grains.</summary>
internal sealed record ProviderStore(Func<IServiceProvider, IDoozer> GetClient);

/// <summary>
/// Holds startup tasks and hosted services at their first grain call, until the embedded stores that the grains use can serve.
/// Orleans' response timeout begins only after this filter. Nothing else is held, because a deployment may start the next silo
/// only when this one is ready.
/// </summary>
internal sealed partial class StartupCallFilter(StoreStartup startup, IServiceProvider silo) : IOutgoingGrainCallFilter
{
    private readonly Lazy<Task> _grainStores = new(() => ProbeAsync(silo, ListGrainStores(silo)));
    private readonly Lazy<Task> _ownStore = new(() => ProbeAsync(silo, [silo.GetRequiredService<IDoozer>()]));

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (startup.IsWaiting && FindPrerequisite(context) is { IsCompleted: false } stores)
        {
            return HoldAsync(context, stores);
        }

        return context.Invoke();
    }

    private Task? FindPrerequisite(IOutgoingGrainCallContext context)
    {
        var target = context.TargetId;
        if (context.SourceContext?.GrainId.IsClient() == false || target.IsClient() || target.IsSystemTarget())
        {
            return null;
        }

        if (context.IsDoozerCall())
        {
            // A routing silo reads the voters' directory in order to reach the store at all.
            var isApplicationCall = context.InterfaceMethod.DeclaringType == typeof(IDirectoryGrain)
                && !$"{target.Key}".EndsWith(ControlPaths.Voters, StringComparison.Ordinal);
            return isApplicationCall ? _ownStore.Value : null;
        }

        var assembly = context.InterfaceMethod?.DeclaringType?.Assembly.GetName().Name;
        return assembly is "Orleans.Core" or "Orleans.Runtime" ? null : _grainStores.Value;
    }

    private async Task HoldAsync(IOutgoingGrainCallContext context, Task stores)
    {
        await Task.WhenAny(stores, startup.Ended).WaitAsync(context.Request.GetCancellationToken()).ConfigureAwait(true);

        // A failed or canceled start also ends the probe, so it takes precedence.
        var outcome = startup.Ended.IsCompleted ? startup.Ended : stores;
        await outcome.ConfigureAwait(true);
        await context.Invoke().ConfigureAwait(true);
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Orleans itself calls the constructors of grain classes.")]
    private static bool InjectsClient(Type grain) => grain.GetConstructors()
        .SelectMany(constructor => constructor.GetParameters())
        .Any(parameter => parameter.ParameterType == typeof(IDoozer) || parameter.ParameterType == typeof(GrainDoozer));

    private static List<IDoozer> ListGrainStores(IServiceProvider silo)
    {
        var clients = silo.GetServices<ProviderStore>().Select(store => store.GetClient(silo)).ToList();
        if (silo.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes.Any(InjectsClient))
        {
            clients.Add(silo.GetRequiredService<IDoozer>());
        }

        return clients;
    }

    private static async Task ProbeAsync(IServiceProvider silo, List<IDoozer> clients)
    {
        BackgroundWork.Enter();
        var logger = silo.GetRequiredService<ILogger<StoreStartup>>();
        var embedded = clients.Distinct().Where(client => client is DoozerClient { Connection.Startup: not null });
        try
        {
            await Task.WhenAll(embedded.Select(client => client.RevisionAsync(DoozerRead.Linearizable))).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is DoozerException or ObjectDisposedException)
        {
            // The held calls may not need the store.
            LogEnded(logger, exception.Message);
        }
    }

    [LoggerMessage(2, LogLevel.Warning, "Startup no longer waits for the embedded store: {Reason}")]
    private static partial void LogEnded(ILogger logger, string reason);
}
