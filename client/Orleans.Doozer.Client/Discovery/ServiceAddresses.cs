using System.Collections.Immutable;

namespace Orleans.Doozer;

/// <summary>The valid addresses of all services. Names ignore case, because a URI's host is always lowercased.</summary>
internal sealed class ServiceAddresses(ImmutableDictionary<string, ImmutableSortedDictionary<string, Uri>> services)
{
    private static readonly ImmutableSortedDictionary<string, Uri> NoInstances =
        ImmutableSortedDictionary.Create<string, Uri>(StringComparer.Ordinal);

    public static ServiceAddresses Empty { get; } =
        new(ImmutableDictionary.Create<string, ImmutableSortedDictionary<string, Uri>>(StringComparer.OrdinalIgnoreCase));

    /// <summary>Gets a service's addresses, in the order of their files.</summary>
    public IEnumerable<Uri> this[string service] => services.GetValueOrDefault(service, NoInstances).Values;

    public bool Contains(string service) => services.ContainsKey(service);

    /// <summary>Returns the addresses after a change to an instance's file.</summary>
    public ServiceAddresses Apply(DoozerEvent change)
    {
        var service = ServiceFiles.NameOf(change.Path);
        var instances = services.GetValueOrDefault(service, NoInstances).Remove(change.Path);
        if (Uri.TryCreate(change.Text, UriKind.Absolute, out var address) && ServiceAddress.FindProblem(address) is null)
        {
            instances = instances.Add(change.Path, address);
        }

        return new(instances.IsEmpty ? services.Remove(service) : services.SetItem(service, instances));
    }
}
