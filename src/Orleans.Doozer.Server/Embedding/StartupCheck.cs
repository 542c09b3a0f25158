using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Clustering;

namespace Orleans.Doozer.Embedded;

/// <summary>
/// Keeps a silo from running without a store, credential or encryption that the application chose, because a setting is
/// missing, arrived after the call or is doubtful.
/// </summary>
internal sealed partial class StartupCheck(SiloSection settings, SiloPlan plan, IConfiguration variables)
{
    public const string OtherMembership =
        "UseEmbeddedDoozer: the silo has another membership provider. Remove it, for example UseLocalhostClustering or the "
        + "section Orleans:Clustering. To keep it, call AddDoozer instead.";

    private const string LateRemedy =
        "was changed after the call had read it. Add its source before UseOrleans; with WebApplicationFactory, call UseSetting "
        + "instead of ConfigureAppConfiguration.";

    private readonly ILookup<string, string> _atCall = settings.Reader.TakeSnapshot();
    private readonly SiloEndpoints _endpoints = new(plan);
    private List<string>? _doubts;
    private volatile bool _isValidated;

    public static void AddTo(IServiceCollection services, SiloSection settings, SiloPlan plan, IConfiguration variables)
    {
        var check = new StartupCheck(settings, plan, variables);

        // The silo opens its data directory before the validators run, but after it has read these options.
        services.Configure<DoozerOptions>(_ => check.RequireSettingsInEffect());
        services.Configure<EndpointOptions>(check._endpoints.Configure);
        services.AddSingleton(check).AddSingleton<IConfigurationValidator, Validator>();
    }

    /// <summary>Gets the doubtful settings. They are found once, when the host has all its configuration sources.</summary>
    public IReadOnlyList<string> Doubts => CheckDoubts();

    /// <exception cref="OrleansConfigurationException">A doubt is fatal.</exception>
    private List<string> CheckDoubts() => _doubts ??= [.. DoubtfulSettings.RequireNoFatal(settings, variables), .. plan.Doubts];

    private IEnumerable<string> FindChangedKeys()
    {
        var now = settings.Reader.TakeSnapshot();
        return now.Concat(_atCall).Select(values => values.Key).Distinct().Where(key => !now[key].SequenceEqual(_atCall[key]));
    }

    private void RequireSettingsInEffect()
    {
        // A settings file may be reloaded while the silo runs, and IOptionsSnapshot then builds the options again.
        if (!_isValidated && FindChangedKeys().FirstOrDefault(key => !SiloSection.IsTuning(key)) is { } late)
        {
            throw new OrleansConfigurationException($"UseEmbeddedDoozer: {settings.PathOf(late)} {LateRemedy}");
        }

        if (plan.Refusal is { } refusal)
        {
            ExceptionDispatchInfo.Throw(refusal);
        }

        CheckDoubts();
    }

    private void Validate(IMembershipTable table, EndpointOptions endpoints, ILoggerFactory loggers)
    {
        if (table is not DoozerMembershipTable)
        {
            throw new OrleansConfigurationException(OtherMembership);
        }

        _endpoints.Validate(endpoints, loggers.CreateLogger<SiloEndpoints>());
        RequireSettingsInEffect();
        _isValidated = true;
        var late = FindChangedKeys().Select(key => $"{settings.PathOf(key)} {LateRemedy}");
        foreach (var warning in Doubts.Concat(plan.Warnings).Concat(late))
        {
            LogWarning(loggers.CreateLogger<StartupCheck>(), warning);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "UseEmbeddedDoozer: {Warning}")]
    private static partial void LogWarning(ILogger logger, string warning);

    /// <summary>Runs once, when the silo starts.</summary>
    internal sealed class Validator(
        StartupCheck check, IMembershipTable table, IOptions<EndpointOptions> endpoints, ILoggerFactory loggers)
        : IConfigurationValidator
    {
        public void ValidateConfiguration() => check.Validate(table, endpoints.Value, loggers);
    }
}
