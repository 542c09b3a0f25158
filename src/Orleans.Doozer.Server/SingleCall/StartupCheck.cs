using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Embedded;

/// <summary>
/// Keeps a silo from writing to a store that the application did not choose, because a setting arrived after the call or is
/// doubtful.
/// </summary>
internal sealed partial class StartupCheck(SiloSection settings, SiloPlan plan)
{
    private const string LateRemedy =
        "was changed after the call had read it. Add its source before UseOrleans; with WebApplicationFactory, call UseSetting "
        + "instead of ConfigureAppConfiguration.";

    private readonly ILookup<string, string> _atCall = settings.TakeSnapshot();
    private volatile bool _isValidated;

    public static StartupCheck AddTo(IServiceCollection services, SiloSection settings, SiloPlan plan)
    {
        var check = new StartupCheck(settings, plan);

        // The silo opens its data directory before the validators run, but after it has read these options.
        services.Configure<DoozerOptions>(_ => check.RequireSameStore());
        services.AddOptions<DoozerClusteringOptions>().PostConfigure<IServiceProvider>(check.GuardBootstrap);
        services.AddSingleton<IConfigurationValidator>(
            silo => new Validator(check, silo.GetRequiredService<ILogger<StartupCheck>>()));
        return check;
    }

    public List<string> FindDoubts() => [.. DoubtfulSettings.Find(settings), .. plan.Doubts];

    private IEnumerable<string> FindChangedKeys()
    {
        var now = settings.TakeSnapshot();
        return now.Concat(_atCall).Select(values => values.Key).Distinct().Where(key => !now[key].SequenceEqual(_atCall[key]));
    }

    private void RequireSameStore()
    {
        // A settings file may be reloaded while the silo runs, and IOptionsSnapshot then builds the options again.
        if (!_isValidated && FindChangedKeys().Intersect(SiloSection.StoreKeys).FirstOrDefault() is { } key)
        {
            throw settings.Invalid(key, LateRemedy);
        }
    }

    private void GuardBootstrap(DoozerClusteringOptions options, IServiceProvider silo)
    {
        if (options.CreateCluster is not { } create)
        {
            return;
        }

        options.CreateCluster = cancellationToken =>
        {
            var doubts = FindDoubts();
            var hasCluster = silo.GetService<NodeIdentity>()?.ClusterId is not null;
            if (doubts.Count > 0 && !IdentityRules.MayStartWithWarnings(hasCluster))
            {
                throw new OrleansConfigurationException(
                    $"UseEmbeddedDoozer: this silo creates no cluster with a doubtful setting: {string.Join(' ', doubts)}");
            }

            return create(cancellationToken);
        };
    }

    private void Validate(ILogger logger)
    {
        RequireSameStore();
        _isValidated = true;
        var late = FindChangedKeys().Select(key => $"{settings.PathOf(key)} {LateRemedy}");
        foreach (var warning in FindDoubts().Concat(plan.Warnings).Concat(late))
        {
            LogWarning(logger, warning);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "UseEmbeddedDoozer: {Warning}")]
    private static partial void LogWarning(ILogger logger, string warning);

    /// <summary>Runs once, when the silo starts.</summary>
    internal sealed class Validator(StartupCheck check, ILogger logger) : IConfigurationValidator
    {
        public void ValidateConfiguration() => check.Validate(logger);
    }
}
