using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.GrainDirectory;

namespace Orleans.Doozer;

/// <summary>Describes the parts of an application that a pass cannot examine, and that a move can break.</summary>
internal static class UnexaminedParts
{
    private const string DurableJobs = "Orleans.DurableJobs.ILocalDurableJobManager";

    // A silo that calls AddDoozer has this directory, which stores nothing.
    private const string DoozerDirectory = "doozer-nodes";

    /// <summary>Returns the warnings for a silo's registrations.</summary>
    public static IEnumerable<string> InServices(IServiceCollection services)
    {
        // Orleans discards the entry of an unknown silo only if the table's version is above the entry's.
        if (HasExternalDirectory(services))
        {
            yield return "The silo has an external grain directory, which the copy does not examine. An entry of a crashed silo "
                + "can make its grain unreachable on the new membership table. Delete the directory's entries while all silos "
                + "are stopped.";
        }

        if (services.Any(service => service.ServiceType.FullName == DurableJobs))
        {
            yield return "The silo uses durable jobs, which the copy does not examine. Their shards record a version of the old "
                + "membership table, and may wait for it forever. Try the move on a copy of the data first.";
        }
    }

    /// <summary>Returns the warning for the silos of the source, if this program has not started all of them.</summary>
    public static IEnumerable<string> InSilos(IEnumerable<ListedSilo> silos)
    {
        var own = Assembly.GetEntryAssembly()?.GetName().Name;
        var others = silos.Select(silo => silo.Program).Where(name => name is { Length: > 0 } && name != own).Distinct().ToList();
        if (others.Count > 0)
        {
            yield return $"The source has silos of the program '{string.Join("' and '", others)}', but the copy examines only "
                + $"the storages and grain classes of '{own}'. If that program has its own, its grains will be empty. Give all "
                + "programs the same storages and grain classes first.";
        }
    }

    // Every directory has a name. Orleans' own, which lives in the silos, also registers its class.
    private static bool HasExternalDirectory(IServiceCollection services)
    {
        var directories = services.Where(service => typeof(IGrainDirectory).IsAssignableFrom(service.ServiceType)).ToList();
        var names = directories.Select(service => service.ServiceKey).OfType<string>().Except([DoozerDirectory]);
        return names.Count() > directories.Count(service => service.ServiceType.Assembly == typeof(Silo).Assembly);
    }
}
