using System.Globalization;

namespace Orleans.Doozer;

/// <summary>Identifies the state of a store from which settings were read.</summary>
/// <param name="Cluster">The cluster's ID, or null if a wrapper of the client hides it.</param>
/// <param name="Revision">The store's revision.</param>
internal sealed record SettingsVersion(string? Cluster, Revision Revision)
{
    /// <summary>Parses the result of <see cref="ToString"/>. Returns null if the text names no cluster.</summary>
    public static SettingsVersion? Parse(string text)
    {
        if (text.Split(' ', 4) is ["revision", var number, "of", { Length: > 0 } cluster]
            && long.TryParse(number, CultureInfo.InvariantCulture, out var revision))
        {
            return new(cluster, new(revision));
        }

        return null;
    }

    /// <summary>Determines whether this is a later state of the same store, whose missing settings were thus deleted.</summary>
    public bool Follows(SettingsVersion? earlier) =>
        earlier is { Cluster: not null } && Cluster == earlier.Cluster && Revision > earlier.Revision;

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"revision {Revision.Value} of {Cluster}");
}
