using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Providers;
using Orleans.Storage;

namespace Orleans.Doozer.Migration;

/// <summary>The application's own registrations and settings, which are the only description of its old providers.</summary>
internal sealed class Application : ISiloBuilder
{
    public Application(IServiceCollection services, IConfiguration configuration, Action<MoveOptions>? configure)
    {
        Services = services;
        Configuration = configuration;
        configure?.Invoke(Options);
        Storages = [.. services.Where(service => service.ServiceType == typeof(IGrainStorage))
            .Select(service => service.ServiceKey).OfType<string>().Distinct()];
        MovesReminders = !Options.SkipReminders && HasDurableReminders(services);
    }

    public IServiceCollection Services { get; }

    public IConfiguration Configuration { get; }

    public MoveOptions Options { get; } = new();

    public IReadOnlyList<string> Storages { get; }

    /// <summary>Gets the storages that Doozer's hosting methods add, but that the application does not have.</summary>
    public IEnumerable<string> AbsentStorages =>
        new[] { ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME }
            .Except(Storages);

    public bool MovesReminders { get; }

    /// <summary>Gets whether Doozer's grain types may get their prefix. A silo with a store could not rejoin.</summary>
    public bool MayPrefixGrains => !IsGrainPrefixOff && !Services.Any(service => service.ServiceType == typeof(DoozerBackup));

    // Only a silo that switches validates this setting, and it accepts quotes.
    private bool IsGrainPrefixOff =>
        bool.TryParse(Configuration[$"{ProviderSwitch.Section}:GrainPrefix"]?.Trim(' ', '"', '\''), out var isOn) && !isOn;

    public string RequireUri() => Configuration["DOOZER_URI"] is { Length: > 0 } uri
        ? uri
        : throw Invalid("DOOZER_URI is not set. Set it to the Doozer nodes, such as doozer:?ca=10.0.0.1&ca=10.0.0.2.");

    // An empty value is usually an unset variable of a deployment, which must not start a silo on the outdated database.
    public bool ReadFlag(string key) => bool.TryParse(Configuration[key] ?? bool.FalseString, out var value)
        ? value
        : throw Invalid($"the setting {key} is invalid. Write true or false.");

    public void Validate()
    {
        if (!Services.Any(service => service.ServiceType == typeof(IMembershipTable)))
        {
            throw Invalid("the application has no silo with a membership provider yet. Make this call after UseOrleans.");
        }

        if (Options.SkippedStorages.Concat(Options.Keys.Keys).FirstOrDefault(IsMisspelled) is { } name)
        {
            throw Invalid(
                $"the options name the storage '{name}', but the silo has {string.Join(", ", Storages)}. Correct the name.");
        }
    }

    public static OrleansConfigurationException Invalid(string message) => new($"MoveToDoozerAsync: {message}");

    // Other names are valid, because a grain class may declare a storage that the silo does not have.
    private bool IsMisspelled(string name) =>
        !Storages.Contains(name) && Storages.Contains(name, StringComparer.OrdinalIgnoreCase);

    // The last registration is in effect. Orleans' own table, which is in memory, is registered directly after its class.
    private static bool HasDurableReminders(IServiceCollection services)
    {
        var tables = services.Select(service => service.ServiceType).Where(typeof(IReminderTable).IsAssignableFrom).ToList();
        var isInMemory = tables is [.., { IsClass: true } table, _] && table.Assembly == typeof(IReminderTable).Assembly;
        return tables.Count > 0 && !isInMemory;
    }
}
