namespace Orleans.Doozer.Security;

/// <summary>Records, in the file <see cref="PathOf"/>, which cluster keys an access token trusts. During a secret rotation this
/// identifies the tokens that will stop working.</summary>
internal static class KnownKeys
{
    private const string Directory = "/ctl/access-keys";

    /// <summary>Gets the path of a token's record.</summary>
    /// <param name="key">The hash of the token's key (<see cref="AccessEntry.Key"/>).</param>
    public static string PathOf(string key) => $"{Directory}/{key}";

    /// <summary>Formats the record: the hashes of the node keys that the token trusts.</summary>
    public static string Format(AccessToken token)
    {
        ArgumentNullException.ThrowIfNull(token);
        return string.Join(' ', token.Nodes);
    }

    /// <summary>Describes the tokens that do not trust all secrets of the cluster, in one message for each kind.</summary>
    /// <param name="cluster">The hashes of the cluster's keys (<see cref="ClusterIdentity.Keys"/>), with the presented key
    /// first.</param>
    /// <param name="tokens">The name and the record of each token. The record is null if an earlier version created the
    /// token.</param>
    public static IEnumerable<string> Describe(IReadOnlyList<string> cluster, IEnumerable<(string Name, string? Known)> tokens)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        if (cluster.Count == 0)
        {
            yield break;
        }

        var known = tokens.Select(token => (token.Name, Keys: token.Known?.Split(' '))).ToList();
        var invalid = known.Where(token => token.Keys?.Contains(cluster[0], StringComparer.Ordinal) == false)
            .Select(static token => token.Name).ToList();
        var expiring = known
            .Where(token => cluster.Count > 1 && !invalid.Contains(token.Name)
                && cluster.Except(token.Keys ?? [], StringComparer.Ordinal).Any())
            .Select(static token => token.Name).ToList();
        if (invalid.Count > 0)
        {
            yield return $"the secret was changed, so these access tokens no longer work: {string.Join(", ", invalid)}; "
                + "'doozer access renew NAME' issues a new one";
        }

        if (expiring.Count > 0)
        {
            yield return $"these access tokens expire with the old secret: {string.Join(", ", expiring)}; "
                + "'doozer access renew NAME' issues one that trusts both secrets, if it runs with both (DOOZER_SECRET_FILE)";
        }
    }
}
