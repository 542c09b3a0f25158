using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Gives a starting silo a generation above all that the membership table has for its node or endpoint. Orleans takes the
/// generation from the wall clock and treats a silo as dead if the table has a higher one, so without this a node could not
/// restart after its clock was set back, or twice within a second.
/// </summary>
internal sealed class SiloGeneration(ILocalSiloDetails silo, RegisterState? table) : ILocalSiloDetails
{
    public string Name => silo.Name;

    public string ClusterId => silo.ClusterId;

    public string DnsHostName => silo.DnsHostName;

    public SiloAddress SiloAddress { get; } = Next(silo.SiloAddress, silo.Name, table);

    public SiloAddress GatewayAddress => silo.GatewayAddress;

    /// <summary>Decorates the <see cref="ILocalSiloDetails"/> that Orleans has registered.</summary>
    public static void Register(IServiceCollection services)
    {
        if (services.LastOrDefault(service => service.ServiceType == typeof(ILocalSiloDetails)) is not { } original)
        {
            return;
        }

        services.Remove(original);
        services.AddSingleton<ILocalSiloDetails>(provider => new SiloGeneration(
            (ILocalSiloDetails)(original.ImplementationInstance ?? original.ImplementationFactory?.Invoke(provider)
                ?? ActivatorUtilities.CreateInstance(provider, original.ImplementationType!)),
            provider.GetRequiredService<RegisterNode>().LastKnownState));
    }

    /// <summary>Raises the generation of <paramref name="byClock"/> where the table requires it.</summary>
    public static SiloAddress Next(SiloAddress byClock, string name, RegisterState? table)
    {
        var last = (table?.Rows.Values ?? []).Select(row => (row.SiloName, Silo: SiloAddress.FromParsableString(row.Silo)))
            .Where(row => row.SiloName == name || row.Silo.Endpoint.Equals(byClock.Endpoint))
            .Select(row => row.Silo.Generation).Where(generation => generation < int.MaxValue).DefaultIfEmpty().Max();
        return last < byClock.Generation ? byClock : SiloAddress.New(byClock.Endpoint, last + 1);
    }
}
