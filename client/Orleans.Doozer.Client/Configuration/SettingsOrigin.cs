namespace Orleans.Doozer;

/// <summary>Identifies where settings come from without asking the cluster, which may be unreachable.</summary>
/// <param name="Directory">The directory that contains the settings.</param>
/// <param name="Addresses">The cluster's addresses. The list is empty if the application supplied the client.</param>
internal sealed record SettingsOrigin(string Directory, IReadOnlyList<string> Addresses)
{
    private const string AddressesPrefix = " at ";
    private const string AddressSeparator = ", ";

    /// <summary>Parses the result of <see cref="ToString"/>.</summary>
    public static SettingsOrigin Parse(string text)
    {
        var parts = text.Split(AddressesPrefix, 2);
        return new(parts[0], parts.Length > 1 ? parts[1].Split(AddressSeparator) : []);
    }

    /// <summary>Compares two origins. Nodes are added and replaced, so one common address identifies a cluster.</summary>
    public bool IsSameSource(SettingsOrigin other)
    {
        var areComparable = Addresses.Count > 0 && other.Addresses.Count > 0;
        var isOtherCluster = areComparable && !Addresses.Intersect(other.Addresses, StringComparer.OrdinalIgnoreCase).Any();
        return Directory == other.Directory && !isOtherCluster;
    }

    /// <inheritdoc/>
    public override string ToString() =>
        Addresses.Count == 0 ? Directory : Directory + AddressesPrefix + string.Join(AddressSeparator, Addresses);
}
