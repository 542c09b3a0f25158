using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>Identifies where settings come from without asking the cluster, which may be unreachable.</summary>
/// <param name="Directory">The directory that contains the settings.</param>
/// <param name="Addresses">The cluster's addresses. The list is empty if the application supplied the client.</param>
internal sealed record SettingsOrigin(string Directory, IReadOnlyList<string> Addresses)
{
    private const string AddressesPrefix = " at ";
    private const string AddressSeparator = ", ";

    /// <summary>Gets the version of the saved settings, or null if their cluster is unknown.</summary>
    public SettingsVersion? Version { get; init; }

    /// <summary>Parses the result of <see cref="Format"/>.</summary>
    public static SettingsOrigin Parse(string text)
    {
        var parts = text.Split(AddressesPrefix, 2);
        if (parts.Length == 1)
        {
            return new(text, []);
        }

        var addresses = parts[1].Split(AddressSeparator);
        var version = SettingsVersion.Parse(addresses[^1]);
        if (version is not null)
        {
            addresses = addresses[..^1];
        }

        return new(parts[0], [.. addresses.Select(DoozerUri.WithoutPassword)]) { Version = version };
    }

    /// <summary>Formats the origin for a file. Earlier releases read the version as one more address, and ignore it.</summary>
    public string Format()
    {
        if (Version?.Cluster is null)
        {
            return ToString();
        }

        return new SettingsOrigin(Directory, [.. Addresses, Version.ToString()]).ToString();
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
