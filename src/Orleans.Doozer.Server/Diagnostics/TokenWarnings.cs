using Orleans.Doozer.Runtime;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Server;

/// <summary>Warns about access tokens that a change of the secret invalidates, before their holders notice.</summary>
internal static class TokenWarnings
{
    private static readonly Glob Tokens = Glob.Parse($"{AccessEntry.Directory}/*");

    public static IEnumerable<string> Of(ClusterIdentity? identity, IStoreNode node)
    {
        if (identity is null || !node.HasJoined)
        {
            return [];
        }

        // A renewed token has two entries, and only the newer one must stay valid.
        var view = node.Current;
        var newest = view.Walk(Tokens).Select(file => (File: file, Name: file.Path[(AccessEntry.Directory.Length + 1)..]))
            .Where(token => view.GetEntry(AccessEntry.RenewedPathOf(token.Name)) is null);
        return KnownKeys.Describe(identity.Keys, newest.Select(token => (
            token.Name.Split('~')[0],
            AccessEntry.Parse(token.File.Text) is { } entry ? view.GetEntry(KnownKeys.PathOf(entry.Key))?.Text : null)));
    }
}
