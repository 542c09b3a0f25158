namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Chooses the host and the features of a run.</summary>
internal static class HostChoice
{
    private const Hosts AllPrograms = Hosts.Doozerd | Hosts.Silos;
    private static readonly Hosts[] Features = [Hosts.Secret, Hosts.Routing, Hosts.SecondStore, Hosts.Encryption];

    public static Hosts Choose(Drill drill, Random random)
    {
        var programs = Array.FindAll([Hosts.Doozerd, Hosts.Embedded, Hosts.Individual], each => drill.Hosts.HasFlag(each));

        // The name takes part, so that one seed spreads the drills over the hosts and features. The number of draws is
        // constant, so that --host does not change the choices that follow.
        var name = drill.Name.Sum(letter => letter);
        var hosts = programs[(random.Next(6) + name) % programs.Length] | drill.Required;
        foreach (var (bit, feature) in Features.Index())
        {
            if ((random.Next(2) + (name >> bit)) % 2 == 0)
            {
                hosts |= drill.Hosts & feature;
            }
        }

        if (hosts.HasFlag(Hosts.Embedded) && drill.Setup.HasNetwork)
        {
            // UseEmbeddedDoozer requires a secret off loopback.
            hosts |= Hosts.Secret;
        }

        return hosts.HasFlag(Hosts.Doozerd) ? hosts & ~Hosts.Routing : hosts;
    }

    /// <summary>Restricts a drill to the given host, and to the given features beside those that it requires.</summary>
    public static Drill Pin(Drill drill, Hosts hosts)
    {
        var supported = drill.Hosts | drill.Required;
        Require.That(
            supported.HasFlag(hosts) && (hosts & AllPrograms) != 0,
            $"'{drill.Name}' cannot run with --host {Format(hosts)}. Name a host and any features of: {Format(supported)}.");
        Require.That(
            !hosts.HasFlag(Hosts.Routing) || (hosts & Hosts.Silos) != 0,
            "doozerd has no routing silos. Remove 'routing' from --host, or name embedded or individual.");
        return drill with { Hosts = hosts & AllPrograms, Required = drill.Required | (hosts & ~AllPrograms) };
    }

    public static string Format(Hosts hosts) => string.Join(
        ',', Enum.GetValues<Hosts>().Where(each => int.IsPow2((int)each) && hosts.HasFlag(each))).ToLowerInvariant();
}
